#!/usr/bin/env bash
# Builds the Debian package for this machine's architecture.
#
#   deploy/debian/build.sh [OUTPUT_FOLDER [PROGRAM_FOLDER]]
#
# PROGRAM_FOLDER holds a program that is built already. DEBFULLNAME and DEBEMAIL name the maintainer.
set -euo pipefail
umask 022
repository=$(realpath "$(dirname "$0")/../..")
output=$(realpath -m "${1:-$repository/packages}")
maintainer="${DEBFULLNAME:-The Harper for .NET authors} <${DEBEMAIL:-nobody@example.invalid}>"
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
tree=$work/tree
program=$tree/usr/lib/harper
documents=$tree/usr/share/doc/harper-dotnet
mkdir -p "$output" "$program" "$documents" "$tree/usr/bin"

if [ $# -ge 2 ]; then
  cp -r "$2/." "$program"
else
  # Debian has no package of the .NET runtime, so this one carries it.
  dotnet publish "$repository/Harper.Host" -c Release --use-current-runtime --self-contained -p:PublishReadyToRun=true \
    -p:NuGetLockFilePath=obj/publishing.lock.json -p:RunAnalyzers=false --artifacts-path "$work/build" -o "$program"
fi
cd "$repository"
find "$program" \( -name '*-musl.so' -o -name '*-jemalloc.so' -o -name libcoreclrtraceptprovider.so \) -delete
find "$program" -type f -exec chmod 644 {} +
find "$program" -type f \( -name harper -o -name createdump \) -exec chmod 755 {} +
ln -s ../lib/harper/harper "$tree/usr/bin/harper"
version=$("$program/harper" version | tr - '~')

install -D -m 644 deploy/systemd/harper.service "$tree/lib/systemd/system/harper.service"
install -D -m 600 deploy/systemd/harper.default "$tree/etc/default/harper"
completion=Harper.Host/CommandLine/Completion
install -D -m 644 $completion/harper.bash "$tree/usr/share/bash-completion/completions/harper"
install -D -m 644 $completion/harper.zsh "$tree/usr/share/zsh/vendor-completions/_harper"
install -D -m 644 $completion/harper.fish "$tree/usr/share/fish/vendor_completions.d/harper.fish"
install -D -m 644 deploy/debian/lintian-overrides "$tree/usr/share/lintian/overrides/harper-dotnet"
(cd docs && find . \( -name '*.md' -o -name '*.svg' \) -not -path '*/explanations/*' -exec install -D -m 644 {} "$documents/{}" \;)
cat NOTICE - > "$documents/copyright" <<END

The licence is in /usr/share/common-licenses/Apache-2.0, and those of the libraries are in /usr/lib/harper/licenses.
END
gzip -9n > "$documents/changelog.gz" <<END
harper-dotnet ($version) stable; urgency=medium

  * Version $version. start/installing.md says how to upgrade.

 -- $maintainer  $(date -R -d "@${SOURCE_DATE_EPOCH:-$(date +%s)}")
END

install -D -t "$tree/DEBIAN" deploy/debian/{postinst,prerm,postrm}
echo /etc/default/harper > "$tree/DEBIAN/conffiles"
sed "s|@VERSION@|$version|; s|@ARCHITECTURE@|$(dpkg --print-architecture)|; s|@MAINTAINER@|$maintainer|; s|@SIZE@|$(du -sk "$tree" | cut -f 1)|" \
  deploy/debian/control > "$tree/DEBIAN/control"
(cd "$tree" && find lib usr -type f -exec md5sum {} + > DEBIAN/md5sums)
DPKG_DEB_COMPRESSOR_TYPE=${DPKG_DEB_COMPRESSOR_TYPE:-gzip} dpkg-deb --root-owner-group --build "$tree" "$output"
