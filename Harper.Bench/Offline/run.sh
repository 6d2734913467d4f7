#!/usr/bin/env bash
# Measures the option `offline` beside PouchDB in the machine's chromium. It needs a Release build of Harper.Host.
#
#   run.sh [SHARE]      with 0.01 a hundredth of the rows, to see that everything works
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
PEER=${PEER:-$(npm_config_ignore_scripts=true "$here/../../Harper.Tests/install-npm.sh" "$here" pouchdb pouchdb/dist/pouchdb.min.js)}
export PEER
exec "$here/../../Harper.Console/run.sh" offline-bench -- "$@"
