# Gitea's steps for PackagedApplicationSpecs: a repository, issues and pages. The server listens only on a Unix socket.
cat >app.ini <<END
I_AM_BEING_UNSAFE_RUNNING_AS_ROOT = true
[database]
DB_TYPE = postgres
HOST = $PGHOST:$PGPORT
NAME = $PGDATABASE
USER = $PGUSER
PASSWD = $PGPASSWORD
DB_RETRIES = 1
[server]
PROTOCOL = http+unix
HTTP_ADDR = $WORK/socket
DISABLE_SSH = true
OFFLINE_MODE = true
[security]
INSTALL_LOCK = true
[indexer]
ISSUE_INDEXER_TYPE = db
[cron.update_checker]
ENABLED = false
END
gitea=("$APP/bin/gitea" --work-path "$WORK" --config "$WORK/app.ini")
get() { curl -sS --fail-with-body --unix-socket socket -u ann:a-long-password "http://localhost/$1" "${@:2}"; }
post() { quietly get "api/v1/$1" --json "$2" "${@:3}"; }

if [ "$1" = install ]; then
  quietly "${gitea[@]}" migrate
  quietly "${gitea[@]}" admin user create --admin --username ann --password a-long-password --email ann@example.com
  return
fi

"${gitea[@]}" web >server.log 2>&1 &
server=$!
trap 'kill $server; wait' EXIT
until get api/healthz &>/dev/null; do
  kill -0 $server || { tail server.log; exit 1; }
  sleep 0.5
done

if [ "$1" = write ]; then
  post user/repos '{"name": "atlas", "auto_init": true}'
  post repos/ann/atlas/labels '{"name": "bug", "color": "#ff0000"}'
  for title in 'Rivers are missing' 'Rivers are red' 'Mountains are flat'; do post repos/ann/atlas/issues "{\"title\": \"$title\", \"labels\": [1]}"; done
  post repos/ann/atlas/issues/1/comments '{"body": "So are lakes."}'
  post repos/ann/atlas/issues/2 '{"state": "closed"}' -X PATCH
elif [ "$1" = comment ]; then
  for ((n = 1; ; n++)); do
    post repos/ann/atlas/issues/1/comments "{\"body\": \"Comment $n\"}"
    echo "comment $n"
    sleep 0.5
  done
else
  get 'api/v1/repos/ann/atlas/issues?q=rivers&labels=bug' | grep -oE '"(title|comments)":[^,]*'
  for page in ann explore/repos ann/atlas ann/atlas/issues ann/atlas/issues/1 ann/atlas/activity api/v1/users/ann/heatmap; do
    get $page -o page.html -w "$page %{http_code}\n" | grep ' 200$' || { echo "$page failed"; exit 1; }
  done
fi
