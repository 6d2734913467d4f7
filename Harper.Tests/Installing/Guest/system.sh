#!/usr/bin/env bash
# Builds the guest's Debian from this machine's apt sources: system.sh FOLDER writes system.raw, vmlinuz and initrd.img there. Needs root.
# The disk holds nothing of Harper, so one build serves all later runs.
set -euo pipefail
# With its own mount namespace, an interrupted build leaves nothing mounted.
[ "${2:-}" = unshared ] || exec unshare --mount "$0" "$1" unshared
source "$(dirname "$0")/../../../deploy/facts.sh"
out=$1
root=$out/root
mkdir -p "$root"
# On a disk, dpkg spends most of its time in fsync.
mount -t tmpfs -o mode=755,size=3G tmpfs "$root"

mmdebstrap --quiet --variant=apt \
  --essential-hook='mkdir -p "$1/etc/initramfs-tools/conf.d"; echo MODULES=list > "$1/etc/initramfs-tools/conf.d/guest"' \
  --essential-hook='mkdir -p "$1/usr/share/initramfs-tools/modules.d"' \
  --essential-hook='printf "%s\n" virtio_pci virtio_blk ext4 crc32c_generic > "$1/usr/share/initramfs-tools/modules.d/guest"' \
  --include=linux-image-amd64,systemd-sysv,udev,dbus,docker.io,apparmor,iproute2,procps,curl,ca-certificates,tzdata,sudo,python3,e2fsprogs,zstd \
  bookworm "$root" $(debian_sources bookworm) </dev/null

echo guest > "$root/etc/hostname"
echo '127.0.0.1 localhost guest' > "$root/etc/hosts"
: > "$root/etc/resolv.conf"
mkdir "$root/share"
cat > "$root/etc/systemd/system/agent.service" <<'UNIT'
[Service]
ExecStartPre=mount -t 9p -o trans=virtio,msize=512000 share /share
ExecStart=python3 /share/agent.py

[Install]
WantedBy=multi-user.target
UNIT
chroot "$root" systemctl --quiet enable agent
# Docker's socket starts it on first use, so the other steps do not pay for it.
chroot "$root" systemctl --quiet disable docker.service containerd.service apt-daily.timer apt-daily-upgrade.timer e2scrub_reap.service fstrim.timer

cp "$root"/boot/vmlinuz-* "$out/vmlinuz"
cp "$root"/boot/initrd.img-* "$out/initrd.img"
mke2fs -q -F -t ext4 -E lazy_itable_init=0 -d "$root" "$out/system.partial" 8G
mv "$out/system.partial" "$out/system.raw"
