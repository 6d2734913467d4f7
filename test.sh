#!/usr/bin/env bash
# Builds, and runs specs. Run by root, it installs what they need on a bare Debian machine with the .NET SDK and Node.js.
#
#   ./test.sh            the first tier: the cheap specs, cluster specs of every subject, and three with real processes. At most seven minutes on two cores
#   ./test.sh --slow     the rest: the costly specs, all generated histories, and the specs that start programs. Builds every project, with analyzers
#   ./test.sh NAME...    all specs of a module (Mqtt, Bucket, Postgres, Migrate) or of a folder of Harper.Tests, for example Sql or Core/Wire
#   ./test.sh --core     the pure core and the simulation
#   ./test.sh --quick    only the specs that start no process; needs only the SDK
#   ./test.sh --long 2m  all specs and the soaks, each of which goes on for about that long. The default is 1m
#   ./test.sh --soak 10m the simulator on fresh seeds, for that long; needs only the SDK
#   ./test.sh --seed 7   one history of the simulator, shrunk if it fails
#   ./test.sh --races    in random order, and with messages between nodes delayed. HARPER_SHUFFLE=SEED repeats an order
#   ./test.sh --build    only installs and builds what --slow needs. With HARPER_FULL_BUILD=1, every run uses that build
#   ./test.sh -- ARGS    ARGS go to the test runner, for example -- --filter-class '*DialPlannerSpecs'
#
# These can be combined. Prints progress and the specs that failed, and ends with a line "N passed, N failed". A skipped spec counts as failed.
set -uo pipefail
cd "$(dirname "$0")"
export DOTNET_CLI_TELEMETRY_OPTOUT=1 DOTNET_NOLOGO=1 MSBUILDDISABLENODEREUSE=1
# These settings make short-lived .NET processes cheaper, and a run consists of such. The last is in hex: a method is compiled anew after 1,024 calls, not 30.
export DOTNET_TieredPGO=0 DOTNET_EnableWriteXorExecute=0 DOTNET_TC_CallCountThreshold=400

# The tier is first, slow, quick or all. The project is that of a module if nothing else is chosen, so that no other spec is compiled.
tier=first project=Harper.Tests is_compiled_ahead= folders=() selection=()
choose() {
  local name=${1#./}; name=${name#Harper.Tests/}; name=${name#Modules/Harper.}; name=${name%/}; name=${name%.Tests}
  local folder=Harper.Tests/$name
  [ -d "$folder" ] || folder=Modules/Harper.${name/Buckets/Bucket}.Tests
  local spec; spec=$(find "$folder/" -name '*Specs.cs' -print -quit 2>/dev/null)
  if [ -z "$name" ] || [ -z "$spec" ]; then
    echo "There are no specs named '$1'. There are:" \
      $(find Harper.Tests Modules -name '*Specs.cs' | cut -d / -f 2 | sed -E 's/^Harper\.|\.Tests$//g' | sort -u) >&2
    exit 2
  fi
  local space=Harper.Tests.${name//\//.}
  [[ $folder != Modules/* ]] || space=$(sed -n 's/^namespace \(.*\);/\1/p' "$spec")
  if [[ $folder == Modules/* && ${#folders[@]} = 0 ]]; then project=$folder; else project=Harper.Tests; fi
  folders+=("$folder")
  selection+=(--filter-namespace "$space" --filter-namespace "$space.*")
}
budget() {
  [[ $1 =~ ^([1-9][0-9]*)([smh])$ ]] || { echo "'$1' is not a duration such as 90s, 10m or 2h" >&2; exit 2; }
  local -A unit=([s]=1 [m]=60 [h]=3600)
  export HARPER_BUDGET_SECONDS=$((BASH_REMATCH[1] * ${unit[${BASH_REMATCH[2]}]}))
}
# A soak is one long process that allocates on all cores. Profile-guided optimization and a heap for each core make it faster.
tune_for_soak() {
  export DOTNET_TieredPGO=1 DOTNET_gcServer=1 DOTNET_GCDynamicAdaptationMode=0 DOTNET_gcConcurrent=0 DOTNET_GCgen0size=8000000
}
simulate() { tier=quick; export HARPER_LONG=1; selection+=(--filter-method "Harper.Tests.Simulation.SoakSpecs.$1*"); }
while [ $# -gt 0 ]; do case $1 in
  --core) tier=quick; choose Core; choose Simulation; shift;;
  --quick) tier=quick; shift;;
  --slow) tier=slow; shift;;
  --build) tier=slow only_build=1; shift;;
  --long) export HARPER_LONG=1; shift; [[ ${1:-} != [0-9]* ]] || { budget "$1"; shift; };;
  --soak) budget "${2:-}"; simulate Fresh_seeds; tune_for_soak; shift 2;;
  --seed) export HARPER_SEED=${2:?--seed needs a seed}; simulate The_named_seeds; shift 2;;
  --races) export HARPER_SHUFFLE=${HARPER_SHUFFLE:-$RANDOM} HARPER_SLOW_LINKS=${HARPER_SLOW_LINKS:-4}; shift;;
  --) shift; break;;
  -*) echo "unknown argument $1; see the head of $0" >&2; exit 2;;
  *) choose "$1"; shift;;
esac; done
[ $tier != first ] || [[ ${#folders[@]} = 0 && $# = 0 && -z ${HARPER_LONG:-} ]] || tier=all
case $tier in
  quick) selection+=(--filter-not-trait Starts=Processes --filter-not-trait Starts=Smoke);;
  # Without processes the nodes wait more than they work, so it takes more classes at a time to keep two cores busy.
  first) selection+=(--filter-not-trait Starts=Processes --filter-not-trait Cost=Slow --max-threads 8); export HARPER_SAMPLE=1;;
  slow) selection+=(--filter-trait Starts=Processes --filter-trait Histories=Sampled --filter-trait Cost=Slow);;
esac
[ -n "${HARPER_LONG:-}" ] || [ $# != 0 ] || selection+=(--filter-not-trait Run=Long)

# needs WORDS: whether the run has a use for a program. Chosen folders have one if their sources name one of the words.
sources=("${folders[@]}")
[ $tier != first ] || sources=(Harper.Tests/Smoke)
needs() { [ ${#sources[@]} = 0 ] || grep -rqE --include '*.cs' "$1" "${sources[@]}"; }

# The long run checks the files for Kubernetes and Compose with their real tools, of which Debian has only some.
tools=${XDG_CACHE_HOME:-$HOME/.cache}/harper-deploy-tools
[ -z "${HARPER_LONG:-}" ] || export PATH=$PATH:$tools/bin:$tools-s3/bin

# Debian's own Node.js is too old.
has_node() { command -v npm >/dev/null && [ "$(node -p 'process.versions.node.split(".")[0]')" -ge 26 ]; }

# Installs the programs that specs need beside the SDK. If all are there, the package manager is not called.
install() {
  local missing=()
  needs 'Harper\.Console' && ! command -v "${CHROMIUM:-chromium}" >/dev/null && missing+=(chromium)
  needs nginx && ! PATH=$PATH:/usr/sbin command -v nginx >/dev/null && missing+=(nginx-light)
  needs curl && ! command -v curl >/dev/null && missing+=(curl)
  needs '\bgit\b' && ! command -v git >/dev/null && missing+=(git)
  needs 'npm|InstalledApplication|OriginalNode|MixedCluster|MixedPair|ObjectServer|OidcProvider|(run|lint)\.sh' && ! has_node \
    && { echo "please install: Node.js 26 or newer, with npm" >&2; return 1; }
  needs openssl && ! command -v openssl >/dev/null && missing+=(openssl)
  needs '[Mm]osquitto' && ! PATH=$PATH:/usr/sbin command -v mosquitto >/dev/null && missing+=(mosquitto)
  needs mosquitto_sub && ! command -v mosquitto_sub >/dev/null && missing+=(mosquitto-clients)
  needs psql && ! command -v psql >/dev/null && missing+=(postgresql-client)
  [ -n "${HARPER_LONG:-}" ] && needs 'haproxy|new Balancer' && ! PATH=$PATH:/usr/sbin command -v haproxy >/dev/null && missing+=(haproxy)
  [ -n "${HARPER_LONG:-}" ] && needs 'Jdbc\.java' && ! { command -v javac >/dev/null && [ -e /usr/share/java/postgresql.jar ]; } \
    && missing+=(default-jdk-headless libpostgresql-jdbc-java)
  [ -n "${HARPER_LONG:-}" ] && needs ToolSpecs && ! dpkg -s chromium r-cran-rpostgresql ruby-activerecord ruby-pg &>/dev/null \
    && missing+=(chromium r-cran-rpostgresql ruby-activerecord ruby-pg)
  [ -n "${HARPER_LONG:-}" ] && needs 'Downloads\.' && ! PATH=$PATH:/usr/sbin hash bwrap fakeroot ip jq mmdebstrap pgrep umoci unzip xz zip 2>/dev/null \
    && missing+=(bubblewrap fakeroot iproute2 jq mmdebstrap procps umoci unzip xz-utils zip)
  [ -n "${HARPER_LONG:-}" ] && needs PlatformProgram && ! hash qemu-aarch64 wine wineserver 2>/dev/null && missing+=(qemu-user wine wine64)
  [ -n "${HARPER_LONG:-}" ] && needs GuestSpecs && ! PATH=$PATH:/usr/sbin hash debugfs python3 qemu-img qemu-system-x86_64 2>/dev/null \
    && missing+=(e2fsprogs python3 qemu-system-x86 qemu-utils)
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
  # A spec that needs one of the following installs it by itself. A run of all folders does that beforehand, while it builds.
  [ ${#folders[@]} = 0 ] || return 0
  # The original is installed once, into a cache folder. Many specs put it into one cluster with this system. Without it those specs fail and say why.
  Harper.Tests/Original/install.sh >/dev/null || echo "the original could not be installed" >&2
  [ $tier != first ] || return 0
  Harper.Tests/ObjectStore/install.sh >/dev/null || echo "the server for the specs of S3 could not be installed" >&2
  Harper.Tests/SignIn/Provider/install.sh >/dev/null || echo "the provider for the specs of signing in could not be installed" >&2
  for application in hangfire graphile-worker; do
    Modules/Harper.Postgres.Tests/Applications/install.sh $application &>/dev/null || echo "$application could not be installed" >&2
  done
  Harper.Console/run.sh >/dev/null || echo "the tools for the specs of the console could not be installed" >&2
}

build() {
  # The compiler needs a quarter less time if it collects its garbage only after 256 MB.
  local -x DOTNET_GCgen0size=10000000 DOTNET_gcConcurrent=0 DOTNET_TC_CallCountingDelayMs=0
  local options=(-c Release -warnaserror)
  [ $tier != quick ] || { dotnet build "$project" "${options[@]}"; return; }
  install & local installing=$!
  ! needs kiota || dotnet tool restore >/dev/null || echo "the generator of clients could not be installed" >&2
  if [[ -n ${HARPER_FULL_BUILD:-} || (${#sources[@]} = 0 && $# = 0) ]]; then
    # Such a run starts hundreds of processes, so compiling ahead pays.
    is_compiled_ahead=1
    dotnet build harper.sln "${options[@]}" -p:RunAnalyzers=true -p:CompileAhead=true
  elif needs 'harper\.sln'; then
    # Such specs pack every project.
    dotnet build harper.sln "${options[@]}"
  else
    dotnet build "$project" "${options[@]}"
  fi
  local built=$?
  wait $installing && return $built
}

results=$project/bin/results
log=$results/specs.log
rm -rf "$results"
mkdir -p "$results"

# A failure is named at once, because a run that is stopped early prints no summary.
progress() {
  local ticks=0 named=0 report
  while sleep 1 && kill -0 $$ 2>/dev/null; do
    (( ++ticks % 15 == 0 )) || continue
    report=$(awk -v seconds=$SECONDS -v named=$named '
      /^passed Harper/ { passed++; lines = 0; split($2, name, /[.(]/); subject = name[3] }
      /^failed Harper/ { lines = ++failed > named && failed <= 20 ? 12 : 0 }
      lines > 0 { lines--; print substr($0, 1, 400) }
      END { printf "%5d s  %5d specs done%s  %s\n", seconds, passed + failed, failed ? " (" failed " failed)" : "", subject }' "$log")
    echo "$report"
    [[ ! ${report##*$'\n'} =~ \(([0-9]+)\ failed\) ]] || named=${BASH_REMATCH[1]}
  done
}

echo "Building"
build "$@" || { echo "0 passed, 1 failed"; exit 1; }
built=$SECONDS
[ -z "${only_build:-}" ] || exit 0

echo "Running the specs${HARPER_SHUFFLE:+ in the order HARPER_SHUFFLE=$HARPER_SHUFFLE}. Their whole output goes to $log"
progress & reporter=$!
# Code that was compiled ahead is optimized already, so only a method with 16,384 calls is worth compiling again.
[ -z "$is_compiled_ahead" ] || DOTNET_TC_CallCountThreshold=4000
# By default calls are counted only once no new method has run for 100 ms, and among specs that start all the time, hot code stays unoptimized.
DOTNET_TC_CallCountingDelayMs=0 dotnet "$project/bin/Release/net11.0/${project##*/}.dll" --ansi off --output Detailed --results-directory "$results" \
  --report-xunit-xml --report-xunit-xml-filename report.xml "${selection[@]}" "$@" > "$log" 2>&1
code=$?
kill $reporter

[ -z "${HARPER_LONG:-}" ] || cat "$results"/{replay,simulation}.txt 2>/dev/null
echo "$built s for the build, $((SECONDS - built)) s for the specs"
perl Harper.Tests/summary.pl "$results" "$code"
