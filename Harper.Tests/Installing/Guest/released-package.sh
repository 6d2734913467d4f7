#!/usr/bin/env bash
# Builds the Debian package of a release with that release's own scripts and unit: released-package.sh COMMIT FILE
set -euo pipefail
repository=$(realpath "$(dirname "$0")/../../..")
program=$("$repository/Harper.Tests/Releases/build-node.sh" "$1")
built=$(dirname "$program")
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
git -C "$repository" archive "$1" | tar -x -C "$work"
rm "$work/global.json"

# The cached assemblies are already compiled ahead of time, which cannot be done twice.
sed -i 's/PublishReadyToRun=true/PublishReadyToRun=false/' "$work/deploy/package.sh"
"$work/deploy/package.sh" --from "$built" -o "$work/out" linux-x64 folder
# The package bundles a runtime of its own.
find "$built" -maxdepth 1 -name '*.dll' ! -name 'System.*' ! -name 'Microsoft.*' -exec cp -t "$work"/out/harper-*/ {} +
DPKG_DEB_COMPRESSOR_TYPE=none "$work/deploy/debian/build.sh" "$work/out" "$work"/out/harper-*/
mv "$work"/out/*.deb "$2.partial"
mv "$2.partial" "$2"
