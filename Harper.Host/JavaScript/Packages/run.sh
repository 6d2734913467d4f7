#!/usr/bin/env bash
# Installs the pinned packages, once per lock file, and makes the bundle from them. With --check it only says where the bundle differs.
set -euo pipefail
cd "$(dirname "$0")"
if ! cmp -s package-lock.json node_modules/installed-lock.json; then
  npm install --no-save --no-audit --no-fund --ignore-scripts --loglevel=error >&2
  cp package-lock.json node_modules/installed-lock.json
fi
exec node build.js "$@"
