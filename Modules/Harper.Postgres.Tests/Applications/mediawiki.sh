# MediaWiki's steps for PackagedApplicationSpecs: edits, moves, deletions, background jobs and full-text search.
export MW_INSTALL_PATH=$APP/usr/share/mediawiki MW_CONFIG_FILE=$WORK/LocalSettings.php
wiki() { php "$MW_INSTALL_PATH/maintenance/$1.php" "${@:2}"; }

# Prints the answer to a query of the action API.
api() {
  wiki eval <<<"\$api = new ApiMain(new FauxRequest(wfCgiToArray('action=query&$1'))); \$api->execute(); \
    echo json_encode(\$api->getResult()->getResultData(['query'], ['Strip' => 'all']));"
}

case $1 in
  install)
    quietly wiki install --dbtype postgres --dbserver "$PGHOST" --dbname "$PGDATABASE" --dbuser "$PGUSER" --dbpass "$PGPASSWORD" \
      --confpath "$WORK" --server http://localhost --pass 'a long password' --skins Vector Atlas Ann
    echo '$wgDBserver = getenv("PGHOST"); $wgCacheDirectory = getenv("WORK"); $wgPingback = $wgEnableEmail = false;' >>LocalSettings.php
    quietly wiki update --quick --skip-external-dependencies;;
  write)
    wiki edit -u Ann Rivers <<<'Rivers are slow.'
    wiki edit -u Ann Rivers <<<'Rivers are running down the [[Mountains]]. [[Category:Nature]]'
    wiki edit -u Ann Hills <<<'Nobody runs up there. [[Category:Nature]]'
    wiki edit -u Ann Draft <<<'Run away.'
    quietly wiki moveBatch <<<'Hills|Mountains'
    quietly wiki deleteBatch <<<Draft
    quietly wiki runJobs;;
  read)
    wiki getText Rivers
    api 'list=search&srwhat=text&srsearch=run%20mountain&srprop=size'
    api 'list=search&srwhat=title&srsearch=river&srprop=size'
    api 'list=categorymembers|backlinks|allpages&cmtitle=Category:Nature&bltitle=Mountains'
    api 'list=recentchanges|logevents&rcprop=title|user&leprop=title|type&prop=revisions&titles=Rivers&rvlimit=5&rvprop=size|user'
    quietly wiki updateSpecialPages;;
esac
