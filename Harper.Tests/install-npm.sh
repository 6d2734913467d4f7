#!/usr/bin/env bash
# Installs the npm packages of a folder's lock file into a cache folder, once per lock file. Prints the cache folder.
#
#   install-npm.sh FOLDER NAME FILE      NAME begins the name of the cache folder. FILE must then exist below its node_modules
set -euo pipefail
source=$1 name=$2 file=$3
cache=${XDG_CACHE_HOME:-$HOME/.cache}/harper-for-dotnet
target=$cache/$name-$(cat "$source"/package*.json | sha256sum | cut -c 1-16)
if [ -f "$target/complete" ]; then echo "$target"; exit 0; fi

command -v npm >/dev/null || { echo "please install npm" >&2; exit 1; }
mkdir -p "$cache"
exec 9>"$cache/$name.lock"; flock 9   # two runs at once: the second finds what the first installed
if [ -f "$target/complete" ]; then echo "$target"; exit 0; fi
rm -rf "$target"; mkdir -p "$target"
cp "$source"/package*.json "$target"
(cd "$target" && npm install --no-save --no-audit --no-fund --omit=dev >&2)
[ -f "$target/node_modules/$file" ] || { echo "$file is not in $target after npm install" >&2; exit 1; }
touch "$target/complete"
find "$cache" -maxdepth 1 -name "$name-*" ! -path "$target" -mtime +1 -exec rm -rf {} +
echo "$target"
