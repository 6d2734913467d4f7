#!/usr/bin/env bash
# Takes the clients of a release from the history, with their specs, samples and templates. The archive is committed, so that the specs need no history.
#
#   take.sh COMMIT
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
cd "$here/../../.."
{
  git ls-tree -r --name-only "$1" | grep -E '^Harper\.(Tests/)?Client/.*\.cs$|\.cs\.txt$'
  git ls-tree -r --name-only "$1" Harper.Console/{package.json,specs/nodes.js,client/specs} Harper.Host/Development/Templates/bundle docs/guides/typescript.md
  git grep -l '```csharp' "$1" -- '*.md' | cut -d : -f 2-
} | xargs git archive "$1" | gzip -9n > "$here/$1.tar.gz"
