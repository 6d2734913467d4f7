#!/usr/bin/env bash
# Builds everything with warnings as errors and runs every spec. Installs what it needs on a bare Debian machine with the .NET SDK.
#
#   ./test.sh            the whole run
#   ./test.sh --long     the soaks too (a million histories, 100 kills, ...): hours
#   ./test.sh -- ARGS    ARGS go to the test runner, for example -- --filter-class '*RowMergeSpecs'
#
# Ends with a line "N passed, N failed" and a non-zero exit when anything failed or was skipped.
set -uo pipefail
cd "$(dirname "$0")"
export DOTNET_CLI_TELEMETRY_OPTOUT=1 DOTNET_NOLOGO=1 MSBUILDDISABLENODEREUSE=1
# These two settings make short-lived .NET processes cheaper, and a run consists of such.
export DOTNET_TieredPGO=0 DOTNET_EnableWriteXorExecute=0

long=0
while [ $# -gt 0 ]; do case $1 in
  --long) long=1; shift;;
  --) shift; break;;
  *) echo "unknown argument $1; see the head of $0" >&2; exit 2;;
esac; done
[ $long = 1 ] && export HARPER_LONG=1

# Installs the programs that specs need beside the SDK. If all are there, the package manager is not called.
missing=()
command -v "${CHROMIUM:-chromium}" >/dev/null || missing+=(chromium)
command -v curl >/dev/null || missing+=(curl)
command -v git >/dev/null || missing+=(git)
command -v npm >/dev/null || missing+=(npm)
command -v openssl >/dev/null || missing+=(openssl)
install() {
  if [ ${#missing[@]} -gt 0 ]; then
    command -v apt-get >/dev/null || { echo "please install: ${missing[*]}" >&2; return 1; }
    (apt-get update -qq && apt-get install -y -qq --no-install-recommends "${missing[@]}") >/dev/null || { echo "could not install ${missing[*]}" >&2; return 1; }
  fi
  # The original is installed once, into a cache folder. Many specs put it into one cluster with this system. Without it those specs fail and say why.
  Harper.Tests/Original/install.sh >/dev/null || echo "the original could not be installed" >&2
  Harper.Tests/ObjectStore/install.sh >/dev/null || echo "the server for the specs of S3 could not be installed" >&2
  Harper.Console/run.sh >/dev/null || echo "the tools for the specs of the console could not be installed" >&2
}
install & installing=$!

dotnet tool restore >/dev/null || echo "the generator of clients could not be installed" >&2
# Compiling ahead pays for a whole run only.
[ $# = 0 ] && ahead=true || ahead=false
dotnet build harper.sln -c Release -warnaserror -p:CompileAhead=$ahead; built=$?
wait $installing && [ $built = 0 ] || { echo "0 passed, 1 failed"; exit 1; }

log=$(mktemp)
trap 'rm -f "$log"' EXIT
# run ARGS: runs specs, sets code, passed, failed, skipped, and names those that failed (a theory without its arguments).
run() {
  dotnet Harper.Tests/bin/Release/net10.0/Harper.Tests.dll --ansi off "$@" 2>&1 | tee "$log"
  code=${PIPESTATUS[0]}
  passed=$(count succeeded); failed=$(count failed); skipped=$(count skipped)
  mapfile -t names < <(sed -n 's/^failed \(Harper\.Tests\.[A-Za-z0-9_.+]*\).*/\1/p' "$log" | sort -u)
}
count() { local n; n=$(sed -n "s/^ *$1: *\([0-9]*\).*/\1/p" "$log" | tail -n 1); echo "${n:-0}"; }

run "$@"
# Runs up to three failed specs once more, by themselves, because on a busy machine a missed deadline need not be a fault. A spec that fails twice has failed.
# Those that failed the first time are named in any case, so that they are looked into.
if [ "$failed" -gt 0 ] && [ "$failed" -le 3 ] && [ ${#names[@]} -gt 0 ] && [ $# = 0 ]; then
  first=("${names[@]}"); total=$((passed + failed)); missed=$skipped
  filters=(); for name in "${names[@]}"; do filters+=(--filter-method "$name"); done
  echo; echo "once more, by themselves: ${names[*]}"
  run "${filters[@]}"
  [ "$code" = 0 ] && [ "$passed" != 0 ] || [ "$failed" != 0 ] || failed=1
  passed=$((total - failed)); skipped=$((missed + skipped))
  echo "failed the first time: ${first[*]}"
fi
# The reasons stand at the end once more, where a shortened log still has them.
grep -A 6 '^failed Harper' "$log" | cut -c 1-300 | head -n 80
[ ${#names[@]} = 0 ] || echo "failed: ${names[*]}"
# A run has failed, whatever it counted, when the runner failed or when no spec ran.
[ "$code" = 0 ] && [ "$passed" != 0 ] || [ "$failed" != 0 ] || failed=1
# A skipped spec proves nothing: it counts as failed.
failed=$((failed + skipped))
echo "$passed passed, $failed failed"
[ "$failed" = 0 ]
