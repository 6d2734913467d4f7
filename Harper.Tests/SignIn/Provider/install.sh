#!/usr/bin/env bash
# Installs oidc-provider, at which people sign in during the specs, into a cache folder, once per lock file. Prints the folder.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
cache=${XDG_CACHE_HOME:-$HOME/.cache}/harper-for-dotnet
target=$cache/oidc-provider-$(cat "$here"/package*.json | sha256sum | cut -c 1-16)
if [ -f "$target/complete" ]; then echo "$target"; exit 0; fi

command -v npm >/dev/null || { echo "please install npm" >&2; exit 1; }
mkdir -p "$cache"
exec 9>"$cache/oidc-provider.lock"; flock 9   # two runs at once: the second finds what the first installed
if [ -f "$target/complete" ]; then echo "$target"; exit 0; fi
rm -rf "$target"; mkdir -p "$target"
cp "$here"/package*.json "$target"
(cd "$target" && npm install --no-save --no-audit --no-fund --omit=dev >&2)
[ -f "$target/node_modules/oidc-provider/lib/index.js" ] || { echo "oidc-provider is not in $target after npm install" >&2; exit 1; }
touch "$target/complete"
find "$cache" -maxdepth 1 -name 'oidc-provider-*' ! -path "$target" -mtime +1 -exec rm -rf {} +
echo "$target"
