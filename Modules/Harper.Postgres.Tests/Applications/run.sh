#!/bin/bash
# run.sh NAME STEP runs one step of an application against the database that the PG variables name. A step that succeeds ends with the line "done".
# APP is the folder that install.sh has printed, and WORK keeps the application's files from one step to the next.
set -euo pipefail
name=$1
shift
here=$(cd "$(dirname "$0")" && pwd)
cd "$WORK"
export DO_NOT_TRACK=1 MLFLOW_DISABLE_TELEMETRY=true BETTER_AUTH_TELEMETRY=0 DOTNET_CLI_TELEMETRY_OPTOUT=1
export NPGSQL="Host=$PGHOST;Database=$PGDATABASE;Username=$PGUSER;Password=$PGPASSWORD;Timeout=60;Command Timeout=120"

# Prints the output of a command only if it fails.
quietly() { "$@" >"$WORK/output" 2>&1 || { tail -n 40 "$WORK/output"; return 1; }; }

case $name in
  hangfire | marten | quartz | ef-shop) exec dotnet "$APP/bin/driver.dll" "$@";;
  graphile-worker | better-auth | pg-logical-replication) NODE_PATH=$APP/node_modules exec node --no-warnings "$here/$name.cjs" "$@";;
  mlflow | wagtail | django-shop) exec "$APP/bin/python" -P -W ignore "$here/$name.py" "$@";;
  roundcube) exec php "$here/$name.php" "$@";;
  *) source "$here/$name.sh"; echo done;;
esac
