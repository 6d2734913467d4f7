<?php
// Roundcube's steps for PackagedApplicationSpecs: users, contacts and the cache. No mail server is involved.
define('INSTALL_PATH', getenv('APP') . '/usr/share/roundcube/');
define('RCMAIL_CONFIG_DIR', getcwd());
copy(getenv('APP') . '/etc/roundcube/defaults.inc.php', 'defaults.inc.php');
$dsn = vsprintf('pgsql://%s:%s@%s/%s', array_map('getenv', ['PGUSER', 'PGPASSWORD', 'PGHOST', 'PGDATABASE']));
file_put_contents('config.inc.php', '<?php $config = ' . var_export(['db_dsnw' => $dsn, 'log_driver' => 'stdout'], true) . ';');
require INSTALL_PATH . 'program/include/clisetup.php';

$roundcube = rcube::get_instance();
if ($argv[1] == 'install') {
    rcmail_utils::db_init(INSTALL_PATH . 'SQL');
    exit("done\n");
}

$user = rcube_user::query('ann', 'localhost') ?: rcube_user::create('ann', 'localhost');
$contacts = new rcube_contacts($roundcube->get_dbh(), $user->ID);
$cache = rcube_cache::factory('db', $user->ID, 'folders', 3600);
if ($argv[1] == 'write') {
    $user->save_prefs(['timezone' => 'Asia/Tokyo'], true);
    $ids = array_map(fn ($name) => $contacts->insert(['name' => $name, 'email' => "$name@example.com"]), ['Bob', 'Bobby', 'Cy']);
    $contacts->add_to_group($contacts->create_group('Friends')['id'], $ids);
    $contacts->delete([$ids[0]]);
    $cache->set('names', ['Inbox', 'Sent']);
    $cache->close();
} else {
    rcube_cache_db::gc();
    $found = array_column($contacts->search('*', 'bob')->records, 'name');
    echo json_encode([$found, array_column($contacts->list_groups(), 'name'), $cache->get('names'), $user->get_prefs()['timezone']]), "\n";
}
echo "done\n";
