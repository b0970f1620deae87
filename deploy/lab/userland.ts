/**
 * System programs of other Debian releases. With `engine`, the whole `/usr` of a host comes from
 * the release that has this engine, as on a real host; with `nft` only that program.
 */
import { fileURLToPath } from "node:url";

import { formatHash, stableHash } from "../../shared/model/stable-hash.js";
import { provideDebianPackages, unpackedRoot } from "../provision/debian-packages.mjs";
import { commandInHost, type HostContext } from "./host-command.js";
import type { EngineRelease, NftRelease } from "./host-settings.js";
import { LabError } from "./lab-error.js";
import { runProgram } from "./run-program.js";

type DebianRelease = "bullseye" | "bookworm" | "trixie" | "sid";

/** The Debian release that contains each version. */
const RELEASE_OF_ENGINE: Readonly<Record<Exclude<EngineRelease, "installed">, DebianRelease>> = {
  "20.10.5": "bullseye",
  "20.10": "bookworm",
  "26.1": "trixie",
  "28.5": "sid",
  newest: "sid",
};
const RELEASE_OF_NFT: Readonly<Record<Exclude<NftRelease, "default">, DebianRelease>> = {
  "0.9.8": "bullseye",
  "1.0.6": "bookworm",
  "1.1.3": "trixie",
};

/** What the two daemons, the laboratory and `lab exec` need; apt adds the dependencies. */
const PACKAGES = [
  "docker.io",
  "iptables",
  "nftables",
  "iproute2",
  "conntrack",
  "kmod",
  "rsync",
  "btrfs-progs",
  "util-linux",
  "mount",
  "procps",
  "hostname",
  "libc-bin",
  "coreutils",
  "findutils",
  "bash",
  "grep",
  "sed",
  "mawk",
  "tar",
  "xz-utils",
  "ncurses-base",
  "curl",
  // This machine's Node needs these libraries.
  "libstdc++6",
  "libatomic1",
];
/** In earlier releases of Debian, the command line was in the package docker.io. */
const HAS_DOCKER_CLI: readonly DebianRelease[] = ["trixie", "sid"];

const CHECKOUT = fileURLToPath(new URL("../..", import.meta.url));

/**
 * Replaces `/usr`. An overlay, so that the cache stays as it is. The paths in `$@` remain those of
 * this machine. Links to programs with alternatives only exist after an installation, so they are created here.
 */
const REPLACE_USR = `
  set -e
  root=$1; shift
  mkdir -p /run/usr/upper /run/usr/work /run/machine-usr
  mount --rbind /usr /run/machine-usr
  mount --make-rprivate /run/machine-usr # or the overlay would appear there too
  mount -t overlay -o "lowerdir=$root/usr,upperdir=/run/usr/upper,workdir=/run/usr/work" overlay /usr
  rm -f /etc/ld.so.cache
  for path; do
    kept=/run/machine-usr/\${path#/usr/}
    [ -e "$kept" ] || continue
    if [ -d "$kept" ]; then mkdir -p "$path"; else mkdir -p "\${path%/*}"; : > "$path"; fi
    mount --rbind "$kept" "$path"
  done
  umount --lazy /run/machine-usr
  for name in iptables iptables-save iptables-restore ip6tables ip6tables-save ip6tables-restore; do
    ln -sf xtables-nft-multi "/usr/sbin/$name"
  done
  ln -sf bash /usr/bin/sh
  ln -sf mawk /usr/bin/awk
`;

/**
 * Replaces `nft` by one that runs in a root with its own libraries. The kernel reports changes with
 * the name under which the program was started, so that name is kept.
 */
const REPLACE_NFT = `
  set -e
  root=$1 in=/run/nft
  mkdir -p "$in/usr" "$in/names"
  mount --bind "$root/usr" "$in/usr"
  for folder in bin sbin lib lib64; do ln -s "usr/$folder" "$in/$folder"; done
  for folder in etc proc dev; do mkdir "$in/$folder"; mount --rbind "/$folder" "$in/$folder"; done
  cat > "$in/nft" <<END
#!/bin/sh
name=/names/\\\${0##*/}
[ -e "$in\\$name" ] || ln -sf /usr/sbin/nft "$in\\$name"
exec chroot "$in" "\\$name" "\\$@"
END
  chmod 755 "$in/nft"
  mount --bind "$in/nft" "$(readlink -f "$(command -v nft)")"
`;

export interface HostPrograms {
  readonly engine: EngineRelease;
  readonly nft: NftRelease;
}

/** @throws LabError with the reason, if the programs are not cached and cannot be downloaded. */
export async function provideUserlands(
  { engine, nft }: HostPrograms,
  options: { readonly log: (line: string) => void; readonly signal: AbortSignal },
): Promise<void> {
  if (engine !== "installed") {
    await provideProgram(RELEASE_OF_ENGINE[engine], ["dockerd", engine], options);
  }
  if (nft !== "default") await provideProgram(RELEASE_OF_NFT[nft], ["nft", nft], options);
}

/** Replaces programs on a host. Its daemons must not run yet. */
export async function replacePrograms(
  target: HostContext,
  { engine, nft }: HostPrograms,
  signal: AbortSignal,
): Promise<void> {
  if (engine !== "installed") {
    const kept = [process.execPath, CHECKOUT, "/usr/lib/modules"].filter((path) =>
      path.startsWith("/usr/"),
    );
    const command = ["sh", "-c", REPLACE_USR, "sh", rootOf(RELEASE_OF_ENGINE[engine])] as const;
    await runProgram(commandInHost(target, [...command, ...kept]), { signal });
    await requireNode(target, engine, signal);
  }
  if (nft !== "default") {
    const command = ["sh", "-c", REPLACE_NFT, "sh", rootOf(RELEASE_OF_NFT[nft])] as const;
    await runProgram(commandInHost(target, command), { signal });
  }
}

async function provideProgram(
  suite: DebianRelease,
  [program, version]: readonly [string, string],
  options: { readonly log: (line: string) => void; readonly signal: AbortSignal },
): Promise<void> {
  const packages = [...PACKAGES, ...(HAS_DOCKER_CLI.includes(suite) ? ["docker-cli"] : [])];
  const name = nameOf(suite);
  try {
    await provideDebianPackages({ name, suite, packages, dependencies: "included" }, options);
  } catch (cause) {
    options.signal.throwIfAborted();
    throw new LabError(`no ${program} ${version}: ${(cause as Error).message}`, { cause });
  }
  if (version === "newest") return;
  // Debian unstable moves on.
  const found = await runProgram(["chroot", unpackedRoot({ name }), program, "--version"], options);
  if (!new RegExp(`(?<!\\d)${version.replaceAll(".", "\\.")}(?!\\d)`).test(found)) {
    throw new LabError(`no ${program} ${version}: Debian ${suite} has ${found.trim()}`);
  }
}

async function requireNode(
  target: HostContext,
  engine: string,
  signal: AbortSignal,
): Promise<void> {
  try {
    await runProgram(commandInHost(target, [process.execPath, "--version"]), { signal });
  } catch (cause) {
    signal.throwIfAborted();
    const reason = (cause as Error).message;
    throw new LabError(
      `this machine's Node does not run with the libraries of the Debian release that has Docker ${engine}: ${reason}`,
      { cause },
    );
  }
}

/** Another list of packages gets another folder in the cache. */
function nameOf(suite: DebianRelease): string {
  return `debian-${suite}-${formatHash(stableHash(PACKAGES))}`;
}

function rootOf(suite: DebianRelease): string {
  return unpackedRoot({ name: nameOf(suite) });
}
