#!/usr/bin/env bash
# Builds the downloads, which need no .NET where they run, and their SHA256SUMS. It runs on Linux with the .NET SDK 11, needs no root, and changes no source.
#
#   deploy/package.sh                          all of them, into packages/
#   deploy/package.sh linux-arm64 win-x64      only for these platforms: linux-x64, linux-arm64, win-x64, osx-arm64, osx-x64, or native for this machine's
#   deploy/package.sh native archive           only in these forms: archive, and for Linux image and deb. The form folder is the program, not packed
#   deploy/package.sh -o FOLDER                into another folder
#   deploy/package.sh --from FOLDER            compiles no C#, and takes it from this output of `dotnet build Harper.Host`
#   deploy/package.sh --runtime VERSION        bundles this .NET runtime instead of the one that runtimes.txt pins
set -euo pipefail
umask 022
export DOTNET_CLI_TELEMETRY_OPTOUT=1 DOTNET_NOLOGO=1
deploy=$(realpath "$(dirname "$0")")
source "$deploy/facts.sh"

output=$repository/packages compiled= runtime= platforms=() forms=()
while [ $# -gt 0 ]; do
  case $1 in
    -o) output=$(realpath -m "${2:?-o needs a folder}"); shift;;
    --from) compiled=$(realpath -m "${2:?--from needs a folder}"); shift;;
    --runtime) runtime=${2:?--runtime needs a version}; shift;;
    native) platforms+=("$(platform_of /proc/self/exe)");;
    linux-x64 | linux-arm64 | win-x64 | osx-arm64 | osx-x64) platforms+=("$1");;
    archive | image | deb | folder) forms+=("$1");;
    *) fail "$1 is no platform, no form and no option; see the head of $0";;
  esac
  shift
done
[ ${#platforms[@]} -gt 0 ] || platforms=(linux-x64 linux-arm64 win-x64 osx-arm64 osx-x64)
[ ${#forms[@]} -gt 0 ] || forms=(archive image deb)
[ -z "$compiled" ] || [ -f "$compiled/harper.dll" ] || fail "$compiled has no harper.dll"

# Whatever is missing is said now, and not after minutes of compiling.
declare -A forms_of=()
wanted=()
for platform in "${platforms[@]}"; do
  [ -z "${forms_of[$platform]:-}" ] || continue
  for form in "${forms[@]}"; do
    case $platform/$form in
      win-*/archive) need zip;;
      */archive) need xz;;
      linux-*/image) need mmdebstrap fakeroot jq;;
      linux-*/deb) need dpkg-deb;;
      */image | */deb) continue;;
    esac
    forms_of[$platform]+=" $form"
  done
  [ -z "${forms_of[$platform]:-}" ] || wanted+=("$platform")
done
[ ${#wanted[@]} -gt 0 ] || fail "only Linux has an image and a Debian package"
need dotnet

pinned() { awk -v name="$1" '$1 == name { print $2 }' "$deploy/runtimes.txt"; }
floor=$(pinned floor)
declare -A runtime_of=()
for platform in "${wanted[@]}"; do
  bundled=${runtime:-$(pinned "$platform")}
  [[ $bundled =~ ^11\.0\.[0-9]+$ ]] || fail "'$bundled' is not a version of .NET 11, such as $floor"
  printf '%s\n' "$floor" "$bundled" | sort -CV || fail ".NET $bundled has published security advisories: bundle $floor or newer"
  runtime_of[$platform]=$bundled
done

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
mkdir -p "$output" "$work/downloads"
cd "$repository"
options=(Harper.Host -c Release -v quiet --disable-build-servers -p:CustomAfterMicrosoftCommon{,CrossTargeting}Targets="$deploy/Package.targets")

if [ -z "$compiled" ]; then
  echo "Compiling the C#"
  compiled=$work/compiled
  dotnet build "${options[@]}" --artifacts-path "$work/build" -o "$compiled"
fi

without_v8=()
for platform in "${wanted[@]}"; do
  bundled=${runtime_of[$platform]}
  echo "Compiling ahead for $platform, with .NET $bundled"
  program=$work/harper-$version-$platform
  dotnet publish "${options[@]}" -r "$platform" --self-contained -p:PublishReadyToRun=true -p:CompiledFolder="$compiled" \
    -p:BundledRuntime="$bundled" -p:ProduceReferenceAssembly=false --artifacts-path "$work/publish" -o "$program"
  for framework in NETCore AspNetCore; do
    grep -qF "Microsoft.$framework.App.Runtime.$platform/$bundled\"" "$program/harper.deps.json" \
      || fail "the SDK did not bundle Microsoft.$framework.App $bundled for $platform"
  done
  cp LICENSE NOTICE "$program"
  set_modes "$program"
  compgen -G "$program/ClearScriptV8.$platform.*" >/dev/null || without_v8+=("$platform")

  for form in ${forms_of[$platform]}; do
    echo "Building the $form for $platform"
    case $form in
      archive) "$deploy/archive/build.sh" "$work/downloads" "$program" "$platform";;
      image) "$deploy/image/build.sh" "$work/downloads" "$program";;
      deb) "$deploy/debian/build.sh" "$work/downloads" "$program" >/dev/null;;
      folder) rm -rf "${output:?}/${program##*/}"; cp -r "$program" "$output";;
    esac
  done
  rm -rf "$program" "$work/publish"
  # Only whole files reach the output.
  find "$work/downloads" -type f -exec mv -t "$output" {} +
done

# The sums also cover what an earlier run has built of this version.
cd "$output"
mapfile -t downloads < <(find . -maxdepth 1 -type f \( -name "harper-$version-*" -o -name "harper-dotnet_${version//-/\~}_*.deb" \) -printf '%P\n' | sort)
if [ ${#downloads[@]} -gt 0 ]; then
  sha256sum "${downloads[@]}" > SHA256SUMS
  stat -c '%s %n' "${downloads[@]}" | awk -v folder="$output" '{ printf "%6.1f MB  %s/%s\n", $1 / 1e6, folder, $2 }'
fi
for platform in "${without_v8[@]}"; do
  case $platform in
    win-*) echo "$platform has no V8, because a node runs no JavaScript on Windows.";;
    *) echo "$platform has no V8, and runs no JavaScript: the package Microsoft.ClearScript.V8.Native.$platform could not be downloaded." >&2;;
  esac
done
