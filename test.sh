#!/usr/bin/env bash
# Builds everything with warnings as errors and runs every spec. Installs what it needs on a bare Debian machine with the .NET SDK.
#
#   ./test.sh            the whole run
#   ./test.sh --quick    the specs that start no process, built without analyzers; needs only the SDK
#   ./test.sh --long     the soaks too (a million histories, 100 kills, ...): hours
#   ./test.sh -- ARGS    ARGS go to the test runner, for example -- --filter-class '*DialPlannerSpecs'
#
# Ends with the slowest classes, a line "N passed, N failed" and a non-zero exit when anything failed or was skipped.
set -uo pipefail
cd "$(dirname "$0")"
export DOTNET_CLI_TELEMETRY_OPTOUT=1 DOTNET_NOLOGO=1 MSBUILDDISABLENODEREUSE=1
# These settings make short-lived .NET processes cheaper, and a run consists of such. The last is in hex: a method is compiled anew after 1,024 calls, not 30.
export DOTNET_TieredPGO=0 DOTNET_EnableWriteXorExecute=0 DOTNET_TC_CallCountThreshold=400

quick=0
while [ $# -gt 0 ]; do case $1 in
  --quick) quick=1; shift;;
  --long) export HARPER_LONG=1; shift;;
  --) shift; break;;
  *) echo "unknown argument $1; see the head of $0" >&2; exit 2;;
esac; done

# Installs the programs that specs need beside the SDK. If all are there, the package manager is not called.
install() {
  local missing=() program
  command -v "${CHROMIUM:-chromium}" >/dev/null || missing+=(chromium)
  for program in curl git npm openssl; do command -v $program >/dev/null || missing+=($program); done
  # Specs compare with these: a bridge of MQTT, a reader of workbooks, and days and times in SQL.
  PATH=$PATH:/usr/sbin command -v mosquitto >/dev/null || missing+=(mosquitto)
  /usr/bin/python3 -c 'import openpyxl' 2>/dev/null || missing+=(python3-openpyxl)
  compgen -G '/usr/lib/postgresql/*/bin/initdb' >/dev/null || missing+=(postgresql)
  if [ ${#missing[@]} -gt 0 ]; then
    [ "$(id -u)" = 0 ] && command -v apt-get >/dev/null || { echo "please install: ${missing[*]}" >&2; return 1; }
    (apt-get update -qq && apt-get install -y -qq --no-install-recommends "${missing[@]}") >/dev/null || { echo "could not install ${missing[*]}" >&2; return 1; }
  fi
  # The original is installed once, into a cache folder. Many specs put it into one cluster with this system. Without it those specs fail and say why.
  Harper.Tests/Original/install.sh >/dev/null || echo "the original could not be installed" >&2
  Harper.Tests/ObjectStore/install.sh >/dev/null || echo "the server for the specs of S3 could not be installed" >&2
  Harper.Console/run.sh >/dev/null || echo "the tools for the specs of the console could not be installed" >&2
}

build() {
  [ $quick = 0 ] || { dotnet build Harper.Tests -c Release -warnaserror -p:RunAnalyzers=false; return; }
  install & local installing=$!
  dotnet tool restore >/dev/null || echo "the generator of clients could not be installed" >&2
  # Compiling ahead pays for a whole run only.
  dotnet build harper.sln -c Release -warnaserror -p:CompileAhead=$([ $# = 0 ] && echo true || echo false); local built=$?
  wait $installing && return $built
}

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
# run ARGS: runs specs. Sets code, and leaves a line for each spec in $work/specs: result, seconds, class, method, type of the exception.
run() {
  : > "$work/report.xml"
  dotnet Harper.Tests/bin/Release/net10.0/Harper.Tests.dll --ansi off --results-directory "$work" --report-xunit-xml --report-xunit-xml-filename report.xml "$@" \
    2>&1 | tee -a "$work/log"
  code=${PIPESTATUS[0]}
  awk -v RS='<' '
    function value(name) { return match($0, " " name "=\"[^\"]*") ? substr($0, RSTART + length(name) + 3, RLENGTH - length(name) - 3) : "-" }
    /^test / { printf "%s%s %s %s %s", end, value("result"), value("time"), value("type"), value("method"); end = "\n" }
    /^failure / && end { printf " %s", value("exception-type") }
    END { printf "%s", end }' "$work/report.xml" > "$work/specs"
}
count() { grep -c "^$1 " "$work/specs"; }
failures() { awk '$1 == "Fail" { print $3 "." $4 }' "$work/specs" | sort -u; }

build "$@" || { echo "0 passed, 1 failed"; exit 1; }
built=$SECONDS
[ $quick = 0 ] && selection=() || selection=(--filter-not-trait Starts=Processes)
run "${selection[@]}" "$@"
total=$(wc -l < "$work/specs"); passed=$(count Pass); failed=$(count Fail)
slowest=$(awk '{ sub(/^Harper.Tests./, "", $3); time[$3] += $2 } END { for (class in time) printf "%6.1f s  %s\n", time[class], class }' "$work/specs" | sort -rn | head -n 20)

# On a busy machine a missed deadline need not be a fault, so up to three such specs run once more, by themselves. A wrong value gets no second try.
late=$(grep -cE '^Fail .* (Harper.Tests.Support.MissedDeadlineException|System.TimeoutException)$' "$work/specs")
if [ "$late" -gt 0 ] && [ "$late" -le 3 ] && [ "$late" = "$failed" ] && [ $# = 0 ]; then
  first=$(failures)
  echo; echo "once more, by themselves:" $first
  run $(printf -- '--filter-method %s ' $first)
  [ "$code" != 0 ] || passed=$((passed + late))
fi

# The reasons stand at the end once more, where a shortened log still has them.
grep -a -A 24 '^failed Harper' "$work/log" | grep -av '^ *at ' | cut -c 1-300 | head -n 80
printf '\nThe slowest classes:\n%s\n\n' "$slowest"
[ -z "${first:-}" ] || echo "missed a deadline the first time:" $first
[ -z "$(failures)" ] || echo "failed:" $(failures)
echo "$built s for the build, $((SECONDS - built)) s for the specs"
# A skipped spec proves nothing, so it counts as failed. A run has also failed when the runner failed or when no spec ran.
failed=$((total - passed))
[ "$code" = 0 ] && [ "$passed" != 0 ] || [ "$failed" != 0 ] || failed=1
echo "$passed passed, $failed failed"
[ "$failed" = 0 ]
