#!/usr/bin/env bash
# Builds the manual into a site with search, in Harper.Manual/bin. Needs Node.js 26 or newer with npm, and installs VitePress once per lock file.
#
#   Harper.Manual/run.sh                    for the root of a web server
#   Harper.Manual/run.sh --base /manual/    for a folder of one
set -euo pipefail
cd "$(dirname "$0")"

if ! cmp -s package-lock.json node_modules/installed-lock.json; then
  npm install --no-save --no-audit --no-fund --ignore-scripts >&2
  cp package-lock.json node_modules/installed-lock.json
fi
node gather.js
node_modules/.bin/vitepress build "$@"
echo "The site is in $PWD/bin. To look at it: python3 -m http.server --bind 127.0.0.1 --directory '$PWD/bin'"
