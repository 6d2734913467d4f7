#!/usr/bin/env bash
# Installs the console's tools, once per lock file, and runs a script of package.json if one is named: build, check, pack, test, screenshots, or one of lint.sh.
set -euo pipefail
cd "$(dirname "$0")"

# The tools need node 20. Where the machine has an older one, the installation of the original brings it along.
if [ "$(node -p 'process.versions.node.split(".")[0]')" -lt 20 ]; then
  PATH=$(dirname "$(readlink -f "$(../Harper.Tests/Original/install.sh)/node-20")"):$PATH
fi
# Specs run side by side, and only one of them may install.
exec 9< package-lock.json; flock 9
if ! cmp -s package-lock.json node_modules/installed-lock.json; then
  npm install --no-save --no-audit --no-fund --ignore-scripts >&2
  cp package-lock.json node_modules/installed-lock.json
fi
exec 9<&-
[ $# = 0 ] || exec npm run --silent "$@"
