#!/usr/bin/env bash
# Builds the node of a release from this repository's history, into a cache folder, once. Prints the path of its harper.dll.
# It is compiled ahead of time as the benchmarks compile theirs, so `Harper.Bench gate` can take the folder.
#
#   Harper.Tests/Releases/build-node.sh edfe713
set -euo pipefail
repository=$(cd "$(dirname "$0")/../.." && pwd)
release=${1:?name the commit of a release}
commit=$(git -C "$repository" rev-parse --verify --quiet "$release^{commit}") || { echo "the history lacks $release: run git fetch --unshallow" >&2; exit 1; }
cache=${XDG_CACHE_HOME:-$HOME/.cache}/harper-for-dotnet
target=$cache/release-${commit:0:8}

mkdir -p "$cache"
exec 9>"$target.lock"; flock 9   # two runs at once: the second finds what the first built
if [ ! -f "$target/complete" ]; then
  sources=$(mktemp -d)
  trap 'rm -rf "$sources"' EXIT
  git -C "$repository" archive "$commit" | tar -x -C "$sources"
  # A release may require an older SDK and runtime than the installed ones. This SDK can build it, and bundles the runtime that it targets.
  rm -rf "$target" "$sources/global.json"
  # The lock is closed for the build, since the compiler's server outlives it.
  dotnet publish "$sources/Harper.Host" -c Release -o "$target" -v q --use-current-runtime --self-contained -p:PublishReadyToRun=true \
    -p:NuGetLockFilePath=obj/publishing.lock.json -p:RunAnalyzers=false -p:GenerateDocumentationFile=false -p:TreatWarningsAsErrors=false >&2 9>&-
  touch "$target/complete"
fi
echo "$target/harper.dll"
