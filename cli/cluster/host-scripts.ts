/** The scripts for `sh` that run on hosts, as root. Each of them can be repeated. */
import { posix } from "node:path";

import { shellWord } from "../../shared/core/shell-word.js";
import { COMPLETIONS, DROP_INS, PROGRAMS } from "./package/host-package.js";

/** An installation goes on when its connection breaks, and the next command waits for its end. */
const LOCK = `exec 9>/run/skep-setup.lock
if command -v flock >/dev/null; then flock 9; fi`;

/** Without a package manager, this file is written last and says that the installation is complete. */
const VERSION_FILE = "/usr/lib/skep/version";

const FUNCTIONS = `
has() { command -v "$1" >/dev/null; }
has_apt() { has apt-get && has dpkg-query; }
# Prints "installed" and the version, another state, or nothing.
status_of() {
  if has_apt; then dpkg-query -W -f '\${db:Status-Status} \${Version}' "$1" 2>/dev/null || :; fi
}
is_partial() {
  case $(status_of "$1") in half* | unpacked* | triggers*) ;; *) return 1 ;; esac
}`;

/** Prints what `parseFacts` reads. */
export const INSPECT = `${FUNCTIONS}
is() { name=$1; shift; if "$@" >/dev/null 2>&1; then echo "$name=yes"; fi; }
echo "time=$(date +%s)"
if [ -e /run/skep-setup.lock ] && has flock && ! flock -w 900 /run/skep-setup.lock true; then
  echo "the installation of an earlier command has not ended: look for apt-get or dpkg there" >&2
  exit 1
fi
echo "hostname=$(uname -n)"
echo "machine=$(uname -m)"
echo "system=$(. /etc/os-release 2>/dev/null && echo "\${PRETTY_NAME-}" || uname -s)"
echo "glibc=$(getconf GNU_LIBC_VERSION 2>/dev/null || :)"
is apt has_apt
is systemd test -d /run/systemd/system
is writable test -w /usr/lib
is state test -e /var/lib/skep/member.json
is aws test -e /etc/skep/aws.yaml
printf missing=
for program in conntrack flock groupadd gzip ip iptables nft rsync tar; do
  has $program || printf '%s ' $program
done
echo
echo "free=$(df -Pk /usr /var/lib | sed 1d | tr -s ' ' | cut -d' ' -f4 | sort -n | head -n 1)"
echo "memory=$(sed -n 's/^MemTotal: *\\([0-9]*\\) kB$/\\1/p' /proc/meminfo)"
user=\${SUDO_USER:-root}
echo "user=$user"
case " $user $(id -Gn "$user") " in " root "* | *" skep "*) echo group=yes ;; esac
# The engine that runs counts. Otherwise it is the one that would be started.
case $(timeout 20 docker info --format '{{.DockerRootDir}}' 2>/dev/null ||
  command -v dockerd || command -v docker) in
  /var/snap/* | */snap/bin/*) echo snap=yes ;;
esac
if is_partial docker.io || ! { has dockerd || [ -S /var/run/docker.sock ]; }; then
  echo docker=missing
elif api=$(timeout 20 docker version --format '{{.Server.APIVersion}}' 2>/dev/null); then
  echo "docker=$api"
  echo "swarm=$(timeout 20 docker info --format '{{.Swarm.LocalNodeState}}' 2>/dev/null || :)"
else
  echo docker=stopped
  if [ -e /var/lib/docker/swarm/state.json ]; then echo swarm=active; fi
fi
case $(status_of skep) in
  installed*) echo "skep=$(status_of skep | cut -d' ' -f2)" ;;
  *) if [ -e ${VERSION_FILE} ]; then echo "skep=$(cat ${VERSION_FILE})"
    elif is_partial skep || [ -e /usr/lib/skep ]; then echo skep=partial
    elif has skepd || [ -e /etc/systemd/system/skepd.service ]; then echo skep=foreign
    else echo skep=missing; fi ;;
esac
echo "certificate=$(sed -n '/BEGIN CERTIFICATE/,/END CERTIFICATE/p' \\
  /var/lib/skep/certificates/node.pem 2>/dev/null | tr '\\n' ,)"
`;

/**
 * Creates a temporary folder and prints its path. The folder is removed when the script's input
 * ends, which also happens when the connection breaks. The script first removes folders of earlier
 * days, which a power failure has left behind.
 */
export const HOLD_FOLDER = `find /var/lib -maxdepth 1 -name 'skep-setup.??????' -mtime +0 -exec rm -rf {} + || :
folder=$(mktemp -d /var/lib/skep-setup.XXXXXX)
trap '' HUP PIPE
chmod 755 "$folder"
echo "$folder" || :
cat >/dev/null || :
flock "$folder" flock /run/skep-setup.lock rm -rf "$folder"`;

const RUNTIME = "usr/lib/skep/node";

/**
 * Node.js needs libatomic, which some systems lack until the package is installed. Before that, a host
 * must not change, so the library and the package lists go to the current folder.
 */
const FETCH_LIBATOMIC = `if ldd ${RUNTIME} 2>/dev/null | grep -q 'libatomic.* not found'; then
  apt_here() { apt-get -o Dir::State::Lists="$PWD/lists" -o Dir::Cache="$PWD/lists" "$@"; }
  { apt-get download libatomic1 ||
    { mkdir -p lists/partial && { apt_here update || :; } && apt_here download libatomic1; }
  } >apt.log 2>&1 || {
    echo "Node.js needs libatomic.so.1: install the package libatomic1 or libatomic first" >&2
    exit 1
  }
  dpkg-deb --extract libatomic1_*.deb libatomic
  cp libatomic/usr/lib/*/libatomic.so.1 usr/lib/skep/
fi`;

/** The beginning of a script that runs Node.js, from an installed package or from one that was only received. */
export function execRuntime(path: string): string {
  return `exec env LD_LIBRARY_PATH=${posix.dirname(path)} ${path}`;
}

/**
 * Stores its input as the package, and unpacks the runtime and the native code, which test the ports.
 * It locks the folder, whose removal would fail if a file appeared meanwhile.
 */
export function receivePackage(folder: string, format: "deb" | "files"): string {
  const tar = format === "deb" ? "dpkg-deb --fsys-tarfile package.deb" : "gzip -dc package.files";
  return `cd ${folder}
exec 8<.
flock 8
cat >package.${format}
${tar} | tar -x ./${RUNTIME} ./usr/lib/skep/dist/bundle/koffi
${FETCH_LIBATOMIC}
${execRuntime(RUNTIME)} --version`;
}

/** The output goes to a file: a write to a broken connection would end dpkg in the middle. */
function uninterrupted(script: string): string {
  return `${FUNCTIONS}
trap '' HUP PIPE
${LOCK}
export DEBIAN_FRONTEND=noninteractive NEEDRESTART_SUSPEND=1
apt_get() {
  apt-get --yes -o DPkg::Lock::Timeout=300 -o Dpkg::Options::=--force-confold "$@"
}
# That timeout does not cover the lists and the downloads, which cloud-init may still have locked.
apt_patiently() {
  for _ in $(seq 150); do
    output=$(apt_get "$@" 2>&1) && return
    case $output in *"Could not get lock"*) sleep 2 ;; *) break ;; esac
  done
  echo "$output"
  return 1
}
apt_install() {
  dpkg --force-confold --configure --pending || :
  apt_patiently install "$@" || { apt_patiently update || :; apt_patiently install "$@"; }
}
log=$(mktemp)
set +e
(set -e
${script}
) >"$log" 2>&1 </dev/null
status=$?
if [ $status != 0 ]; then tail -n 12 "$log" >&2; fi
rm "$log"
exit $status`;
}

const START = `systemctl enable docker.service || :
systemctl start docker.service`;

export const START_DOCKER = uninterrupted(START);

/**
 * The package lists of a new machine are often too old. On Debian 13, `docker.io` only recommends
 * Docker's command line, so recommended packages are installed too.
 */
export const INSTALL_DOCKER = uninterrupted(`apt_patiently update || :
apt_install --install-recommends docker.io
${START}`);

const SKIP_IF_INSTALLED = `case $(status_of skep) in installed*) exit 0 ;; esac
[ ! -e ${VERSION_FILE} ] || exit 0`;

/**
 * Installs or upgrades Skep from what `receivePackage` has stored, and restarts `skepd`.
 * @param when `if-missing` spares a host that another command has installed since it was inspected
 */
export function installSkep(
  {
    folder,
    format,
    version,
  }: { readonly folder: string; readonly format: "deb" | "files"; readonly version: string },
  when: "always" | "if-missing",
): string {
  const guard = when === "always" ? "" : SKIP_IF_INSTALLED;
  if (format === "deb")
    return uninterrupted(`${guard}
apt_install --reinstall --allow-downgrades --no-install-recommends ${folder}/package.deb
systemctl enable --now skepd.socket skepd.service`);
  return uninterrupted(`${guard}
rm -rf ${VERSION_FILE} /usr/lib/skep/dist
tar -xzf ${folder}/package.files -C /
mkdir -p /etc/skep
[ -e /etc/skep/skepd.yaml ] || cp /usr/lib/skep/dist/bundle/system/skepd.yaml /etc/skep/
getent group skep || groupadd --system skep
if has restorecon; then
  restorecon -R /usr/lib/skep /usr/lib/systemd/system/*skep* /usr/lib/systemd/system/*.d /etc/skep
fi
systemctl daemon-reload
systemctl enable skepd.socket skepd.service
systemctl start skepd.socket
systemctl restart skepd.service
echo '${version}' >${VERSION_FILE}`);
}

export const GRANT_ACCESS = `usermod --append --groups skep "$SUDO_USER"`;

const INSTALLED = [
  ...Object.keys(PROGRAMS).map((name) => `usr/bin/${name}`),
  ...Object.values(COMPLETIONS),
  "usr/lib/systemd/system/skepd.*",
  ...Object.values(DROP_INS).map((path) => `usr/lib/systemd/system/${path}`),
  "usr/share/doc/skep",
  "etc/skep",
  "run/skep",
  "usr/lib/skep",
  "usr/lib/systemd/system/run-skep_tasks.mount",
  "run/skep_tasks",
];

export const POOL_FILE = "/var/lib/skep/pool/pool.btrfs";

/** The host has left its cluster before. Docker stays, with its images and volumes, and so does a pool with data. */
export const UNINSTALL = uninterrupted(`case $(status_of skep) in
  "" | not-installed*)
    systemctl disable --now skepd.socket skepd.service || :
    umount --lazy /run/skep_tasks || :
    groupdel skep || :
    cd /
    rm -rf ${INSTALLED.join(" ")}
    if [ -e ${POOL_FILE} ]; then
      find var/lib/skep -mindepth 1 -maxdepth 1 ! -name pool -exec rm -rf {} +
    else rm -rf var/lib/skep run/skep_pools; fi
    systemctl daemon-reload ;;
  *) apt_get purge skep ;;
esac`);

/** Prints the file's name if it exists. */
export const FIND_POOL_FILE = `[ ! -e ${POOL_FILE} ] || echo ${POOL_FILE}`;

export const BOOT_ID_FILE = "/proc/sys/kernel/random/boot_id";
export const READ_BOOT_ID = `cat ${BOOT_ID_FILE}`;
export const COMMAND_LOG = "/var/log/skep-reboot.log";

/**
 * The command has no input, so a prompt fails instead of waiting. A daemon that the command starts
 * must not inherit the lock.
 */
export function runUserCommand(command: string): string {
  return uninterrupted(`install -m 600 /dev/null ${COMMAND_LOG}
sh -ec ${shellWord(command)} >${COMMAND_LOG} 2>&1 9>&- || {
  echo "the command has failed with the status $?:"
  tail -n 10 ${COMMAND_LOG}
  exit 1
}`);
}

/**
 * Reboots the host unless its boot id has already changed. The script prints only a refusal,
 * because the shutdown may kill `systemctl` itself.
 */
export function reboot(bootId: string): string {
  return `[ "$(${READ_BOOT_ID})" = ${shellWord(bootId)} ] || exit 0
output=$(systemctl reboot 2>&1) || [ $? -gt 128 ] ||
  [ "$(systemctl is-system-running)" = stopping ] || echo "\${output:-systemctl has failed}"`;
}
