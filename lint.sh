#!/usr/bin/env bash
# Checks the format of C#, lints JavaScript and TypeScript, and checks the types of the node's scripts and templates. A spec calls it.
# It covers the files that .config/older-files.txt does not list, so it needs no history.
#
#   ./lint.sh          names what is wrong
#   ./lint.sh --fix    mends what can be mended by itself, and names the rest
set -uo pipefail
cd "$(dirname "$0")"
export LC_ALL=C DOTNET_CLI_TELEMETRY_OPTOUT=1 DOTNET_NOLOGO=1
case ${1:-} in
  '') fix=;;
  --fix) fix=--fix;;
  *) echo "unknown argument $1; see the head of $0" >&2; exit 2;;
esac

new_files() {
  find .config Harper.* deploy docs \( -name bin -o -name obj -o -name node_modules -o -name bundle \) -prune -o -type f -print \
    | grep -E "\.($1)\$" | grep -vxFf .config/older-files.txt | sort
}
mapfile -t csharp < <(new_files cs)
mapfile -t scripts < <(new_files '[cm]?js|jsx|tsx?')
wrong=0

# The order of `dotnet format`: System, other namespaces, static classes, aliases.
sorted_usings() {
  sed -E 's/;$//; s/^using [^ ]+ =/4 &/; s/^using static System\b/2 &/; s/^using static /3 &/; s/^using System\b/0 &/; s/^using /1 &/' | sort -f | sed 's/^. //; s/$/;/'
}

# `dotnet format` has three parts. The build enforces style and analyzers, and those would cost a second compilation here. Whitespace and usings are left.
for file in "${csharp[@]}"; do
  lines=$(grep -nE '^using (static )?[A-Za-z0-9_.]+( = .*)?;$' "$file" | sed -n '1s/:.*/,/p; $s/:.*//p' | tr -d '\n')
  [[ $lines == *, ]] || [ -z "$lines" ] && continue
  usings=$(sed -n "${lines}p" "$file")
  sorted=$(grep . <<< "$usings" | sorted_usings)
  [ "$usings" = "$sorted" ] && continue
  [ $fix ] && sed -i -e "${lines#*,}r /dev/stdin" -e "${lines}d" "$file" <<< "$sorted" || { echo "$file: the usings are not sorted"; wrong=1; }
done
dotnet format whitespace . --folder $([ $fix ] || echo --verify-no-changes) --include "${csharp[@]}" || wrong=1

Harper.Console/run.sh lint -- $fix "${scripts[@]/#/$PWD/}" || wrong=1
# The type checker reads the older scripts too, because the new ones use them. The console's own sources are checked when it is built.
types=$(Harper.Console/run.sh script-types | sed 's|^\.\./||') || [ -n "$types" ] || { echo "the type checker did not run"; wrong=1; }
grep -v '^ ' <<< "$types" | awk -F '(' 'NR == FNR { older[$0]; next } $0 && !($1 in older) { print; found = 1 } END { exit found }' .config/older-files.txt - || wrong=1
Harper.Console/run.sh template-types || wrong=1

[ $wrong = 0 ] || [ $fix ] || echo "./lint.sh --fix mends the format."
exit $wrong
