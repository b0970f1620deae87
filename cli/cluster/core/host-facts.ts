/** What is known of a host before anything is changed, and why it cannot be a host of a cluster. */
import { GIB, KIB, MIB } from "../../../shared/core/bytes.js";
import { SECOND_MS } from "../../../shared/core/time.js";
import { docsCommand } from "../../../shared/model/docs-command.js";

export const ARCHITECTURES = ["amd64", "arm64"] as const;
export type Architecture = (typeof ARCHITECTURES)[number];

/**
 * The format `files` has the files of the Debian package in a tar archive, for systems without apt.
 */
export type PackageFormat = "deb" | "files";

const MACHINES: Readonly<Record<string, Architecture>> = { x86_64: "amd64", aarch64: "arm64" };
/** Node.js is built against glibc 2.28. */
const GLIBC_MINOR_MIN = 28;
const ENGINE_MINOR_MIN = 41;
/** The space for Docker, Skep and a first image. */
const FREE_BYTES_MIN = 2 * GIB;
/** The space for the package and its unpacked files, on a host that has both programs. */
const UPGRADE_BYTES_MIN = 400 * MIB;
/** A manager with Docker and a router needs about 350 MiB, and a host keeps at most half of its memory from tasks. */
const MEMORY_BYTES_MIN = 700 * MIB;
/** Certificates tolerate an hour, but deadlines, logs and schedules are read across hosts. */
const CLOCK_DIFFERENCE_MAX_MS = 10 * SECOND_MS;

export interface HostFacts {
  /** The host as the user has named it. */
  readonly label: string;
  readonly hostname: string;
  readonly system: string;
  readonly machine: string;
  readonly architecture: Architecture | undefined;
  readonly format: PackageFormat;
  readonly hasSystemd: boolean;
  /** The minor version of glibc, or 0 on a system without glibc. */
  readonly glibcMinor: number;
  readonly missingPrograms: readonly string[];
  readonly freeBytes: number;
  readonly memoryBytes: number;
  readonly isWritable: boolean;
  /** The bounds of how far the host's clock is ahead of this machine's clock. */
  readonly clockAheadMs: { readonly least: number; readonly most: number };
  readonly docker: "missing" | "stopped" | { readonly apiMinor: number };
  readonly isDockerSnap: boolean;
  readonly isInDockerSwarm: boolean;
  /**
   * Skep is `partial` after an interrupted installation, and `foreign` if it is not from a package.
   */
  readonly skep: "missing" | "partial" | "foreign" | { readonly version: string };
  /** The data folder says that the host is in a cluster. */
  readonly hasState: boolean;
  readonly isManagedByAws: boolean;
  readonly user: string;
  readonly mayUseSocket: boolean;
  /** The node's certificate in PEM, or empty. */
  readonly certificate: string;
}

/** @param output lines of the form `name=value`, which the host wrote between the two times */
export function parseFacts(
  label: string,
  output: string,
  { fromMs, untilMs }: { readonly fromMs: number; readonly untilMs: number },
): HostFacts {
  const text = (name: string): string => new RegExp(`^${name}=(.*)$`, "m").exec(output)?.[1] ?? "";
  const has = (name: string): boolean => text(name) === "yes";
  const minorOf = (version: string): number => Number(/\d\.(\d+)/.exec(version)?.[1] ?? 0);
  const docker = text("docker");
  const skep = text("skep");
  const timeMs = Number(text("time")) * SECOND_MS;
  return {
    label,
    hostname: text("hostname"),
    system: text("system"),
    machine: text("machine"),
    architecture: MACHINES[text("machine")],
    format: has("apt") ? "deb" : "files",
    hasSystemd: has("systemd"),
    glibcMinor: minorOf(text("glibc")),
    missingPrograms: text("missing").split(" ").filter(Boolean),
    freeBytes: Number(text("free")) * KIB,
    memoryBytes: Number(text("memory")) * KIB,
    isWritable: has("writable"),
    // The host reports whole seconds.
    clockAheadMs: { least: timeMs - untilMs, most: timeMs + SECOND_MS - fromMs },
    docker: docker === "missing" || docker === "stopped" ? docker : { apiMinor: minorOf(docker) },
    isDockerSnap: has("snap"),
    isInDockerSwarm: ["active", "pending", "locked"].includes(text("swarm")),
    skep: skep === "missing" || skep === "partial" || skep === "foreign" ? skep : { version: skep },
    hasState: has("state"),
    isManagedByAws: has("aws"),
    user: text("user"),
    mayUseSocket: has("group"),
    certificate: text("certificate").replaceAll(",", "\n"),
  };
}

/** Why Skep cannot be installed or run on this host: sentences that name it, with the remedy. */
export function systemProblems(facts: HostFacts): string[] {
  const { docker, format, freeBytes, label, missingPrograms, skep, system } = facts;
  const isComplete = typeof skep === "object" && docker !== "missing";
  const neededBytes = isComplete ? UPGRADE_BYTES_MIN : FREE_BYTES_MIN;
  const problems = [
    !facts.hasSystemd &&
      `does not run systemd (${system}): install Skep by hand (${docsCommand("install")})`,
    facts.architecture === undefined &&
      `has the architecture ${facts.machine}: use a host with ${ARCHITECTURES.join(" or ")}`,
    facts.glibcMinor < GLIBC_MINOR_MIN &&
      `lacks glibc 2.${GLIBC_MINOR_MIN} or later, which Node.js needs (${system}): use a system such as Debian 12`,
    !facts.isWritable &&
      `has a read-only /usr: run skepd in a container (${docsCommand("set-up in-a-container")})`,
    freeBytes < neededBytes &&
      `has ${Math.floor(freeBytes / MIB)} MiB free for /usr and /var/lib, and needs ${neededBytes / MIB} MiB: make room, or enlarge the disk`,
    format === "files" &&
      docker === "missing" &&
      `has no Docker, and no apt (${system}): install Docker first`,
    format === "files" &&
      missingPrograms.length > 0 &&
      `lacks ${missingPrograms.join(", ")}: install the packages with these programs first`,
    typeof docker === "object" &&
      docker.apiMinor < ENGINE_MINOR_MIN &&
      `has a Docker with API 1.${docker.apiMinor}: upgrade it to Docker 20.10 or later`,
    skep === "foreign" &&
      `has a skepd that is not from a package: uninstall it first (${docsCommand("install uninstall")}), or manage this host by hand`,
  ];
  return problems.filter((problem) => problem !== false).map((problem) => `${label} ${problem}`);
}

/** These problems keep a host from joining, but do not keep a member from being upgraded. */
export function newHostProblems({ format, isDockerSnap, label, memoryBytes }: HostFacts): string[] {
  const install = format === "deb" ? "apt-get install docker.io" : "your package manager";
  const problems = [
    isDockerSnap &&
      `has Docker from a snap, which cannot read Skep's files, such as secrets and configs: save the volumes that you need, remove it and its data with snap remove docker, and install Docker with ${install}`,
    memoryBytes < MEMORY_BYTES_MIN &&
      `has ${Math.floor(memoryBytes / MIB)} MiB of memory, and needs ${MEMORY_BYTES_MIN / MIB} MiB so that tasks leave enough for Docker and skepd: use a machine with 1 GiB or more`,
  ];
  return problems.filter((problem) => problem !== false).map((problem) => `${label} ${problem}`);
}

/** The problems that only a comparison of the hosts shows. */
export function groupProblems(hosts: readonly HostFacts[]): string[] {
  return hosts.flatMap((host, index) => {
    const sameName = hosts.slice(0, index).find(({ hostname }) => hostname === host.hostname);
    const differenceMs = (other: HostFacts): number =>
      host.clockAheadMs.least - other.clockAheadMs.most;
    const behind = hosts.find((other) => differenceMs(other) > CLOCK_DIFFERENCE_MAX_MS);
    return [
      sameName &&
        `${sameName.label} and ${host.label} have the same host name, ${host.hostname}: name each machine once, and rename one with hostnamectl set-hostname`,
      behind &&
        `the clock of ${host.label} is at least ${Math.floor(differenceMs(behind) / SECOND_MS)} s ahead of that of ${behind.label}: run timedatectl set-ntp true on both`,
    ].filter((problem) => problem !== undefined);
  });
}
