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
  find .config Harper.* Modules deploy docs \( -name bin -o -name obj -o -name node_modules -o -name bundle \) -prune -o -type f -print \
    | grep -E "\.($1)\$" | grep -vxFf .config/older-files.txt | sort
}
mapfile -t csharp < <(new_files cs)
mapfile -t scripts < <(new_files '[cm]?js|jsx|tsx?')
wrong=0

# `dotnet format` has three parts. The build enforces style and analyzers, and those would cost a second compilation here. Whitespace and usings are left.
# Its order of usings is: System, other namespaces, static classes, aliases. One process reads all files, since there are over a thousand.
FIX=$fix perl -0777 -ne '
  sub rank { local $_ = shift; s/;$//; (/^using \S+ =/ ? 4 : /^using static System\b/ ? 2 : /^using static / ? 3 : /^using System\b/ ? 0 : 1) . uc }
  (my $sorted = $_) =~ s{^(using (?:static )?[\w.]+(?: = .*)?;)(?:\n+(?1))+$}{join "\n", sort { rank($a) cmp rank($b) } split /\n+/, $&}me;
  next if $sorted eq $_;
  if ($ENV{FIX}) { open my $file, ">", $ARGV or die "$ARGV: $!"; print $file $sorted } else { print "$ARGV: the usings are not sorted\n"; $wrong = 1 }
  END { $? ||= $wrong }' "${csharp[@]}" || wrong=1
dotnet format whitespace . --folder $([ $fix ] || echo --verify-no-changes) --include "${csharp[@]}" || wrong=1

Harper.Console/run.sh lint -- $fix "${scripts[@]/#/$PWD/}" || wrong=1
# The type checker reads the older scripts too, because the new ones use them. The console's own sources are checked when it is built.
types=$(Harper.Console/run.sh script-types | sed 's|^\.\./||') || [ -n "$types" ] || { echo "the type checker did not run"; wrong=1; }
grep -v '^ ' <<< "$types" | awk -F '(' 'NR == FNR { older[$0]; next } $0 && !($1 in older) { print; found = 1 } END { exit found }' .config/older-files.txt - || wrong=1
Harper.Console/run.sh template-types || wrong=1

[ $wrong = 0 ] || [ $fix ] || echo "./lint.sh --fix mends the format."
exit $wrong
