#!/bin/sh
# Makes a disk like Debian's cloud image, without cloud-init and NTP.
# Its only apt source is a folder on the disk, which has Docker and the dependencies of Skep.
# Argument: the line of sources.list for Debian 13. The results are in ./kept.
set -eu

system="linux-image-cloud-amd64 systemd systemd-sysv systemd-resolved libnss-resolve"
system="$system libnss-myhostname libpam-systemd dbus udev netplan.io apparmor openssh-server sudo"
system="$system unattended-upgrades ca-certificates curl iproute2 procps kmod e2fsprogs zstd adduser"
offered="docker.io btrfs-progs conntrack iptables libatomic1 nftables rsync"

mmdebstrap --variant=apt --include="$system" --aptopt='Acquire::Languages "none"' \
  --dpkgopt='path-exclude=/usr/share/locale/*' --dpkgopt='path-exclude=/usr/share/doc/*' \
  --customize-hook='mkdir -p "$1/srv/debs/partial"' \
  --customize-hook="chroot \"\$1\" apt-get -qq --download-only --reinstall --install-recommends \
    -o APT::Sandbox::User=root -o Dir::Cache::Archives=/srv/debs install $offered" \
  trixie root "$1"

for download in root/srv/debs/*.deb; do
  # apt would decode the %3a in the name of a download.
  file=${download%%_*}.deb
  mv "$download" "$file"
  dpkg-deb --field "$file"
  echo "Filename: ${file##*/}"
  echo "Size: $(stat -c %s "$file")"
  echo "SHA256: $(sha256sum "$file" | cut -c-64)"
  echo
done >root/srv/debs/Packages
rm -f root/etc/apt/sources.list.d/*
echo 'deb [trusted=yes] file:/srv/debs ./' >root/etc/apt/sources.list

rm -f root/etc/hostname
: >root/etc/machine-id
printf '127.0.0.1 localhost\n::1 localhost\n' >root/etc/hosts
ln -sf ../run/systemd/resolve/stub-resolv.conf root/etc/resolv.conf
mkdir -p root/etc/systemd/resolved.conf.d root/etc/netplan root/var/log/journal
printf '[Resolve]\nFallbackDNS=\n' >root/etc/systemd/resolved.conf.d/no-fallback.conf
cat >root/etc/netplan/90-default.yaml <<'YAML'
network:
  version: 2
  ethernets:
    first:
      match: { name: "e*" }
      dhcp4: true
      dhcp-identifier: mac
YAML
chmod 600 root/etc/netplan/90-default.yaml
chroot root systemctl --quiet enable systemd-networkd

chroot root useradd --create-home --uid 1000 --shell /bin/bash admin
chroot root install -d -o admin -m 700 home/admin/.ssh
echo 'admin ALL=(ALL) NOPASSWD:ALL' >root/etc/sudoers.d/admin
chmod 440 root/etc/sudoers.d/admin

mkdir kept
cp -L root/vmlinuz root/initrd.img kept/
mke2fs -q -t ext4 -L root -d root kept/disk.img 10G
