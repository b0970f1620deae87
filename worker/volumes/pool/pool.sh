#!/bin/sh
# The program of a pool's helper container. pool-helper.ts starts it, and core/layout.ts has the pool's paths.
#
# Arguments: the pool's directory on the host, and the disk of its own or an empty text.
# Input: lines "ID COMMAND WORD...". The commands run at the same time.
# Output: lines "ID line TEXT" and "ID ready", and last "ID status NUMBER".
set -fu
umask 022

directory=$1
disk=$2
file=$directory/pool.btrfs
pool=/helper/pool
label=skep-pool
# Without these, a stream could create a device and write to it.
options=nodev,nosuid,noexec,noatime,nodiscard

fail() {
  echo "$*"
  exit 1
}

# The disk below has its own redundancy, so second copies of metadata would only slow down commits.
format() {
  mkfs.btrfs --quiet --nodiscard --label $label --data single --metadata single "$1" >/dev/null
}

allocate() {
  fallocate --length "$2" "$1"
  sync "$1"
  [ $(($(stat -c '%b * %B' "$1"))) -ge "$2" ] ||
    fail "the file system of $directory does not reserve room for a file: name a disk with skepd --pool-device"
}

do_create() {
  rm -f "$file.new"
  trap 'rm -f "$file.new"' EXIT
  (umask 077 && : >"$file.new")
  # A file system that copies on write would need new room for each write.
  chattr +C "$file.new" 2>/dev/null || :
  allocate "$file.new" "$1"
  format "$file.new"
  sync "$file.new"
  ln "$file.new" "$file"
  sync "$directory"
}

probe() {
  blkid --probe --output value --match-tag "$1" "$2" || :
}

format_if_blank() {
  [ -b "$disk" ] || fail "$disk is not a block device"
  begun=$directory/formatting
  if [ "$(probe TYPE "$disk") $(probe LABEL "$disk")" != "btrfs $label" ]; then
    content=$(probe TYPE "$disk")$(probe PTTYPE "$disk")
    [ -z "$content" ] ||
      fail "$disk is not blank ($content): name another disk, or erase this one"
    # An interrupted mkfs leaves data without a signature.
    [ "$(readlink "$begun")" = "$disk" ] || cmp --quiet --bytes=1048576 "$disk" /dev/zero ||
      fail "$disk is not blank (its first MiB has data): name another disk, or erase this one"
    ln -sfT "$disk" "$begun"
    sync "$directory"
    format "$disk"
  fi
  rm -f "$begun"
  sync "$directory"
}

# The mount's source will not do. Older kernels change it to the link that the engine has mounted last.
mounted_device() {
  if [ -n "$disk" ]; then
    readlink -f "$disk"
  else
    losetup --noheadings --raw --output NAME --associated "$file" | head -n 1
  fi
}

# Makes the file system as large as its file or disk.
fit() {
  [ -n "$disk" ] || losetup --set-capacity "$(mounted_device)"
  btrfs filesystem resize max $pool >/dev/null
}

# Prints the device and the UUID.
do_open() {
  mkdir -p $pool
  if [ -n "$disk" ]; then
    format_if_blank
    mount -n -t btrfs -o $options "$disk" $pool
  else
    # mount takes the loop device that the file already has. A new one goes with its last mount.
    mount -n -t btrfs -o loop,$options "$file" $pool
    losetup --direct-io=on "$(mounted_device)" 2>/dev/null || :
  fi
  cd $pool
  [ ! -e format ] ||
    fail "the pool was written by a newer release of skepd (format $(cat format); this one reads up to 1): start that release again"
  mkdir -p copies names unfinished snapshots incoming
  # A full pool must still serve its copies.
  {
    fit || :
    find incoming -mindepth 1 -maxdepth 1 | while read -r path; do purge "$path" || :; done
    find snapshots -mindepth 1 -maxdepth 2 -type d -empty -delete || :
  } >/dev/null 2>&1
  mounted_device
  probe UUID "$(mounted_device)"
}

# It also fills the holes of the file.
do_grow() {
  trap fit EXIT
  allocate "$file" "$1"
}

do_shrink() {
  trap fit EXIT
  btrfs filesystem resize "$1" $pool >/dev/null
  sync -f $pool
  truncate --size "$1" "$file"
  sync "$file"
}

# Subvolumes within copies are left out, because tasks choose their names.
do_list() {
  btrfs subvolume list -o -c -q -u $pool
}

# The generations of the list then count all earlier writes, also those to mapped files.
do_scan() {
  sync -f $pool
  do_list
}

do_marks() {
  find names unfinished -mindepth 1 -printf '%p %l\n'
}

# Removes a subvolume or a directory with all that is in it, and follows no symbolic link.
purge() {
  [ -e "$1" ] || return 0
  find "$1" -type d -inum 256 -prune -exec btrfs subvolume delete {} + >/dev/null 2>&1 ||
    find "$1" -depth -type d -inum 256 -exec btrfs subvolume delete {} + >/dev/null ||
    return
  rm -rf "$1"
}

do_purge() {
  for path; do
    purge "$path"
    case $path in snapshots/*/*/data) purge "${path%/*}" ;; esac
  done
}

# Arguments: a copy, and the name of its volume.
do_mark() {
  ln -sfT "$2" "names/$1"
  : >"unfinished/$1"
}

do_unmark() {
  for copy; do rm -f "unfinished/$copy"; done
  sync -f $pool
}

do_sync() {
  sync -f $pool
}

do_empty() {
  btrfs subvolume create "copies/$1" >/dev/null
  sync -f $pool
}

do_chown() {
  chown "$2" "copies/$1"
}

do_clone() {
  btrfs subvolume snapshot "$2" "copies/$1" >/dev/null
}

do_delete() {
  purge "copies/$1"
  rm -f "names/$1" "unfinished/$1"
  # Unlike sync, this also has the kernel begin to free the room.
  btrfs filesystem sync $pool >/dev/null
}

# Opening a named pipe would wait for ever if skepd has closed it, unless this process has both ends.
# shellcheck disable=SC2094
do_send() {
  exec 3<>"$directory/$1" 4>"$directory/$1" 3<&-
  shift
  btrfs send --quiet "$@" >&4
}

# Arguments: the named pipe, a new directory for the stream, and the snapshot's directory.
# shellcheck disable=SC2094
do_receive() {
  exec 3<>"$directory/$1" 4<"$directory/$1" 3<&-
  echo "$id ready" >&5
  incoming=$2
  trap '[ ! -e "$incoming" ] || { purge "$incoming"; btrfs filesystem sync $pool >/dev/null; }' EXIT
  mkdir "$incoming"
  btrfs receive --quiet -e --chroot "$incoming" <&4
  if [ -L "$incoming/data" ] || [ "$(btrfs property get -ts "$incoming/data" ro)" != ro=true ]; then
    fail "the stream has no whole snapshot"
  fi
  [ ! -e "$3/data" ] || return 0
  # After a power cut, a snapshot that btrfs calls complete may otherwise lack data.
  sync -f $pool
  mkdir -p "${3%/*}"
  mv -T "$incoming" "$3"
  sync -f $pool
}

# Prints the cgroup of a container, with either of the engine's drivers.
do_cgroup() {
  root=/cgroup
  [ -e /cgroup/cgroup.controllers ] || root=/cgroup/freezer
  # Other cgroups may vanish during the search.
  found=$(find $root/ -type d \( -name "$1" -o -name "*-$1.scope" \) -print -quit 2>/dev/null || :)
  [ -z "$found" ] || echo "${found#/cgroup}"
}

# Asks for the freeze, and says whether it is complete. A cgroup that has gone has no writer.
is_frozen() {
  if [ -e "/cgroup$1/freezer.state" ]; then
    echo FROZEN >"/cgroup$1/freezer.state" && read -r state <"/cgroup$1/freezer.state" &&
      [ "$state" = FROZEN ]
  elif [ -e "/cgroup$1" ]; then
    echo 1 >"/cgroup$1/cgroup.freeze" && grep -q '^frozen 1' "/cgroup$1/cgroup.events"
  fi 2>/dev/null
}

thaw() {
  for cgroup in $cgroups; do
    if [ -e "/cgroup$cgroup/freezer.state" ]; then
      echo THAWED >"/cgroup$cgroup/freezer.state" || :
    else
      echo 0 >"/cgroup$cgroup/cgroup.freeze" || :
    fi 2>/dev/null
  done
}

require_time() {
  [ -e "$in_time" ] || fail "the snapshots took longer than $limit s, so the tasks were thawed"
}

freeze() {
  in_time=/helper/freezes/in-time
  # The container does not end while this file exists. skepd orders one freeze at a time.
  : >"$in_time"
  trap 'end_freeze' EXIT
  [ ! -e /helper/closing ] || fail "the helper is ending"
  # A process that waits for the disk cannot be interrupted, so another one keeps the limit.
  { sleep "$limit" && mv "$in_time" "$in_time.late" && thaw; } >/dev/null 2>&1 5>&- &
  watchdog=$!
  for cgroup in $cgroups; do is_frozen "$cgroup" || :; done
  for cgroup in $cgroups; do
    until is_frozen "$cgroup"; do
      require_time
      sleep 0.002
    done
  done
}

end_freeze() {
  trap - EXIT
  thaw
  [ -z "${watchdog-}" ] || kill "$watchdog" 2>/dev/null || :
  rm -f "$in_time" "$in_time.late"
}

# Arguments: the limit of the freeze in seconds, "ro" or "rw", the cgroups, "--", and two words for each
# copy: its path and the new path.
# A snapshot writes only its own copy's data. A sync would keep the tasks frozen for that of the whole pool.
do_take() {
  limit=$1
  flag=
  [ "$2" = rw ] || flag=-r
  shift 2
  cgroups=
  while [ "$1" != -- ]; do
    cgroups="$cgroups $1"
    shift
  done
  shift
  freeze
  taken=
  while [ $# -gt 0 ]; do
    [ -d "${2%/*}" ] || mkdir -p "${2%/*}"
    btrfs subvolume snapshot $flag "$1" "$2" >/dev/null
    taken="$taken $1"
    shift 2
  done
  require_time
  end_freeze
  for copy in $taken; do
    nested=$(btrfs subvolume list -o "$copy")
    [ -z "$nested" ] ||
      fail "volume $(readlink "names/${copy#copies/}") contains the btrfs subvolume $(echo "$nested" | sed -n '1s,^[^/]*/[^/]*/,,p'), which no snapshot includes: replace it with a directory"
  done
}

run() {
  output=$(
    exec 2>&1
    set -e
    [ ! -d $pool ] || cd $pool
    "do_$command" "$@"
  )
  status=$?
  # A short line is one write, so the lines of different commands do not mix.
  [ -z "$output" ] || printf '%s\n' "$output" | while read -r line; do
    printf '%s line %.1000s\n' "$id" "$line"
  done
  echo "$id status $status"
}

# The end of this process kills all others, and none of them may have frozen a task then.
close() {
  : >/helper/closing
  for _ in $(seq 100); do
    [ -n "$(ls /helper/freezes)" ] || break
    sleep 0.05
  done
  exit 0
}

mkdir /helper/freezes
exec 5>&1
trap close TERM
# Only skepd holds the input open, so the container ends with that process.
while read -r id command words; do
  # shellcheck disable=SC2086
  (run $words </dev/null &)
done
close
