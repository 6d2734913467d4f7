#!/usr/bin/env bash
# Builds everything with warnings as errors and runs every spec. Installs what it needs on a bare Debian machine with the .NET SDK.
#
#   ./test.sh            the whole run
#   ./test.sh --core     the pure core and the simulation: under a minute after the build
#   ./test.sh FOLDER...  the specs of these folders of Harper.Tests, for example Sql or Core/Wire; installs only what they need
#   ./test.sh --quick    the specs that start no process; needs only the SDK
#   ./test.sh --long     the soaks too (a million histories, 100 kills, ...): hours
#   ./test.sh -- ARGS    ARGS go to the test runner, for example -- --filter-class '*DialPlannerSpecs'
#
# These can be combined. --core, --quick and FOLDER build without analyzers.
# Ends with the slowest classes, a line "N passed, N failed" and a non-zero exit when anything failed or was skipped.
set -uo pipefail
cd "$(dirname "$0")"
export DOTNET_CLI_TELEMETRY_OPTOUT=1 DOTNET_NOLOGO=1 MSBUILDDISABLENODEREUSE=1
# These settings make short-lived .NET processes cheaper, and a run consists of such. The last is in hex: a method is compiled anew after 1,024 calls, not 30.
export DOTNET_TieredPGO=0 DOTNET_EnableWriteXorExecute=0 DOTNET_TC_CallCountThreshold=400

quick=0 folders=() selection=()
choose() {
  local folder=${1#./}; folder=${folder#Harper.Tests/}; folder=${folder%/}
  if [ -z "$folder" ] || [ -z "$(find "Harper.Tests/$folder/" -name '*Specs.cs' -print -quit 2>/dev/null)" ]; then
    echo "Harper.Tests has no folder of specs named '$1'. It has:" $(find Harper.Tests -name '*Specs.cs' | cut -d / -f 2 | sort -u) >&2; exit 2
  fi
  folders+=("Harper.Tests/$folder")
  selection+=(--filter-namespace "Harper.Tests.${folder//\//.}" --filter-namespace "Harper.Tests.${folder//\//.}.*")
}
while [ $# -gt 0 ]; do case $1 in
  --core) quick=1; choose Core; shift;;
  --quick) quick=1; shift;;
  --long) export HARPER_LONG=1; shift;;
  --) shift; break;;
  -*) echo "unknown argument $1; see the head of $0" >&2; exit 2;;
  *) choose "$1"; shift;;
esac; done
[ $quick = 0 ] || selection+=(--filter-not-trait Starts=Processes)
[ -n "${HARPER_LONG:-}" ] || [ $# != 0 ] || selection+=(--filter-not-trait Run=Long)

# needs WORDS: whether the run has a use for a program. Chosen folders have one if their sources name one of the words.
needs() { [ ${#folders[@]} = 0 ] || grep -rqE --include '*.cs' "$1" "${folders[@]}"; }

# The long run checks the files for Kubernetes and Compose with their real tools, of which Debian has only some.
tools=${XDG_CACHE_HOME:-$HOME/.cache}/harper-deploy-tools
[ -z "${HARPER_LONG:-}" ] || export PATH=$PATH:$tools/bin:$tools-s3/bin

# Installs the programs that specs need beside the SDK. If all are there, the package manager is not called.
install() {
  local missing=()
  needs 'Harper\.Console' && ! command -v "${CHROMIUM:-chromium}" >/dev/null && missing+=(chromium)
  needs curl && ! command -v curl >/dev/null && missing+=(curl)
  needs '\bgit\b' && ! command -v git >/dev/null && missing+=(git)
  needs 'npm|OriginalNode|MixedCluster|MixedPair|ObjectServer|OidcProvider|(run|lint)\.sh' && ! command -v npm >/dev/null && missing+=(npm)
  needs openssl && ! command -v openssl >/dev/null && missing+=(openssl)
  needs '[Mm]osquitto' && ! PATH=$PATH:/usr/sbin command -v mosquitto >/dev/null && missing+=(mosquitto)
  needs mosquitto_sub && ! command -v mosquitto_sub >/dev/null && missing+=(mosquitto-clients)
  needs psql && ! command -v psql >/dev/null && missing+=(postgresql-client)
  [ -n "${HARPER_LONG:-}" ] && needs haproxy && ! PATH=$PATH:/usr/sbin command -v haproxy >/dev/null && missing+=(haproxy)
  [ -n "${HARPER_LONG:-}" ] && needs 'Jdbc\.java' && ! { command -v javac >/dev/null && [ -e /usr/share/java/postgresql.jar ]; } \
    && missing+=(default-jdk-headless libpostgresql-jdbc-java)
  needs openpyxl && ! /usr/bin/python3 -c 'import openpyxl' 2>/dev/null && missing+=(python3-openpyxl)
  needs PostgresServer && ! compgen -G '/usr/lib/postgresql/*/bin/initdb' >/dev/null && missing+=(postgresql)
  if [ ${#missing[@]} -gt 0 ]; then
    [ "$(id -u)" = 0 ] && command -v apt-get >/dev/null || { echo "please install: ${missing[*]}" >&2; return 1; }
    (apt-get update -qq && DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends "${missing[@]}") >/dev/null \
      || { echo "could not install ${missing[*]}" >&2; return 1; }
  fi
  if [ -n "${HARPER_LONG:-}" ] && needs 'pods\.sh' && ! hash kubectl kube-apiserver kube-controller-manager etcd docker-compose 2>/dev/null; then
    micromamba create -y -q -p "$tools" -c conda-forge kubernetes-client kubernetes-server etcd docker-compose \
      || echo "please install: kubectl kube-apiserver kube-controller-manager etcd docker-compose" >&2
  fi
  if [ -n "${HARPER_LONG:-}" ] && needs RealObjectServer && ! hash weed garage 2>/dev/null; then
    micromamba create -y -q -p "$tools-s3" -c conda-forge seaweedfs garage || echo "please install: weed garage" >&2
  fi
  # A spec that needs one of the following installs it by itself. The whole run does that beforehand, while it builds.
  [ ${#folders[@]} = 0 ] || return 0
  # The original is installed once, into a cache folder. Many specs put it into one cluster with this system. Without it those specs fail and say why.
  Harper.Tests/Original/install.sh >/dev/null || echo "the original could not be installed" >&2
  Harper.Tests/ObjectStore/install.sh >/dev/null || echo "the server for the specs of S3 could not be installed" >&2
  Harper.Tests/SignIn/Provider/install.sh >/dev/null || echo "the provider for the specs of signing in could not be installed" >&2
  Harper.Console/run.sh >/dev/null || echo "the tools for the specs of the console could not be installed" >&2
}

build() {
  local plain=(-c Release -warnaserror -p:RunAnalyzers=false)
  [ $quick = 0 ] || { dotnet build Harper.Tests "${plain[@]}"; return; }
  install & local installing=$!
  ! needs kiota || dotnet tool restore >/dev/null || echo "the generator of clients could not be installed" >&2
  if [ ${#folders[@]} = 0 ]; then
    # Compiling ahead pays for a whole run only.
    dotnet build harper.sln -c Release -warnaserror -p:CompileAhead=$([ $# = 0 ] && echo true || echo false)
  elif needs 'harper\.sln'; then
    # Such specs pack every project.
    dotnet build harper.sln "${plain[@]}"
  else
    dotnet build Harper.Tests "${plain[@]}"
  fi
  local built=$?
  wait $installing && return $built
}

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
# run ARGS: runs specs. Sets code, and leaves a line for each spec in $work/specs: result, seconds, class, method, type of the exception.
# Specs of the long run that ARGS have selected in another run get no line.
run() {
  : > "$work/report.xml"
  # By default calls are counted only once no new method has run for 100 ms, and among specs that start all the time, hot code stays unoptimized.
  DOTNET_TC_CallCountingDelayMs=0 dotnet Harper.Tests/bin/Release/net10.0/Harper.Tests.dll --ansi off --results-directory "$work" \
    --report-xunit-xml --report-xunit-xml-filename report.xml "$@" 2>&1 | tee -a "$work/log"
  code=${PIPESTATUS[0]}
  awk -v RS='<' '
    function value(name) { return match($0, " " name "=\"[^\"]*") ? substr($0, RSTART + length(name) + 3, RLENGTH - length(name) - 3) : "-" }
    /^test / { printf "%s%s %s %s %s", end, value("result"), value("time"), value("type"), value("method"); end = "\n" }
    /^failure / && end { printf " %s", value("exception-type") }
    END { printf "%s", end }' "$work/report.xml" | grep -v '^NotRun ' > "$work/specs"
}
count() { grep -c "^$1 " "$work/specs"; }
failures() { awk '$1 == "Fail" { print $3 "." $4 }' "$work/specs" | sort -u; }

build "$@" || { echo "0 passed, 1 failed"; exit 1; }
built=$SECONDS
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
