#!/usr/bin/env bash
# Installs the command harper, and makes its libraries known to `dotnet add package`. Needs the .NET SDK 11, and no root.
#
#   ./install.sh                     builds the clone in which this file lies
#   ./install.sh URL[#BRANCH_OR_TAG] clones a git repository, and builds that
#   ./install.sh FOLDER | FILE       takes what `dotnet pack` has built: the folder of the packages, or harper.VERSION.nupkg
#
# Running it again replaces what it has installed, also by the same or an older version. It touches no node's data.
set -euo pipefail
export DOTNET_CLI_TELEMETRY_OPTOUT=1 DOTNET_NOLOGO=1
fail() { echo "install.sh: $*" >&2; exit 1; }

# The body is a function, so that a download of this file that breaks off runs nothing.
main() {
  local source=${1:-} feed=${XDG_DATA_HOME:-$HOME/.local/share}/harper/packages tools=${DOTNET_CLI_HOME:-$HOME}/.dotnet/tools
  [[ $# -le 1 && $source != -* ]] || fail "usage: install.sh [GIT_URL[#BRANCH_OR_TAG] | FOLDER_OF_PACKAGES | harper.VERSION.nupkg]"
  [ -n "$source" ] || [ -f "${BASH_SOURCE[0]:-}" ] || fail "name the git URL: ... | bash -s URL"
  [ -n "$source" ] || source=$(dirname "${BASH_SOURCE[0]}")
  [[ $'\n'$(dotnet --list-sdks 2>/dev/null) == *$'\n'11.* ]] || fail "the .NET SDK 11 is missing: https://dotnet.microsoft.com/download"
  work=$(mktemp -d)
  trap 'rm -rf "$work"' EXIT

  if [ ! -e "$source" ]; then
    [[ $source == *:* ]] || fail "$source is no file, no folder and no git URL"
    local branch=()
    [[ $source != *'#'* ]] || branch=(--branch "${source##*#}")
    git -c advice.detachedHead=false clone --quiet --depth 1 ${branch[@]+"${branch[@]}"} -- "${source%#*}" "$work/clone" || fail "git could not clone it"
    source=$work/clone
  fi
  if [ -f "$source/harper.sln" ]; then
    echo "Building the packages takes a few minutes."
    (cd "$source" && dotnet pack harper.sln -v quiet --disable-build-servers -p:RunAnalyzers=false -o "$work/packages") || fail "the build failed"
    source=$work/packages
  fi
  [ ! -d "$source" ] || source=$(find "$source/" -maxdepth 1 -name 'harper.[0-9]*.nupkg' | sort -V | tail -n 1)
  [[ /$source =~ /harper\.([0-9][^/]*)\.nupkg$ ]] || fail "there is no harper.VERSION.nupkg: dotnet pack -o packages builds it"
  local version=${BASH_REMATCH[1]} package
  mkdir -p "$work/feed" "$feed"
  find "$(dirname "$source")/" -maxdepth 1 -iname "harper.*$version.nupkg" -exec cp {} "$work/feed" \;

  # The settings of the folder in which this was called must not count. Only the named source is asked, since a public package of this name is somebody else's.
  cd "$work"
  if [ -e "$tools/harper" ]; then
    dotnet tool install harper --version "$version" --source feed --tool-path trial >/dev/null || fail "the package is damaged, and the installed one stays"
    dotnet tool uninstall --global harper >/dev/null
  fi
  dotnet tool install --global harper --version "$version" --source feed >/dev/null || fail "the tool could not be installed"

  # NuGet would keep an earlier build of the same version for ever.
  for package in feed/*.nupkg; do
    rm -rf "${NUGET_PACKAGES:-$HOME/.nuget/packages}/$(basename "$package" ".$version.nupkg" | tr '[:upper:]' '[:lower:]')/$version"
  done
  mv feed/*.nupkg "$feed"
  dotnet nuget update source harper --source "$feed" >/dev/null 2>&1 || dotnet nuget add source "$feed" --name harper >/dev/null

  echo "Harper $version is installed as $tools/harper. Its libraries lie in $feed, which is now the NuGet source 'harper'."
  if ! command -v harper >/dev/null && [[ :$PATH: == *":$HOME/.local/bin:"* ]]; then
    mkdir -p "$HOME/.local/bin" && ln -sf "$tools/harper" "$HOME/.local/bin/harper"
  fi
  [ "$(command -v harper)" -ef "$tools/harper" ] || echo "Put it on your path, here and in your shell's start file: export PATH=\"$tools:\$PATH\""
  echo "Next: harper demo"
}
main "$@"
