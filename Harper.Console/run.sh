#!/usr/bin/env bash
# Installs the console's tools, once per lock file, and runs a script of package.json if one is named: build, check, pack, test, screenshots, or one of lint.sh.
set -euo pipefail
cd "$(dirname "$0")"

[ "$(node -p 'process.versions.node.split(".")[0]')" -ge 26 ] || { echo "please install Node.js 26 or newer" >&2; exit 1; }
# Specs run side by side, and only one of them may install.
exec 9< package-lock.json; flock 9
if ! cmp -s package-lock.json node_modules/installed-lock.json; then
  npm install --no-save --no-audit --no-fund --ignore-scripts >&2
  cp package-lock.json node_modules/installed-lock.json
fi
exec 9<&-
[ $# = 0 ] || exec npm run --silent "$@"
