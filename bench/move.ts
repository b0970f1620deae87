/**
 * `skep volume move` between two workers, while 5 % of the content changes, in turns with one pass of rsync
 * over SSH between the same hosts.
 *
 * 100 files go through the manager, and five are rewritten after the first pass. The downtime lasts
 * from the task's stop signal to the start of the new task. The peer is `rsync -aHAXS`, which does
 * not sync the disk.
 *
 * The two cores are the limit: 12 % is idle, rsync with its pipes takes 20 %, and Node.js, mostly
 * the three `skepd`, 61 %. That is 22 % for garbage collection, because each chunk gets a new
 * buffer, 12 % in the kernel, 6 % for TLS and 21 % for the rest. A `skepd` grew by up to 42 MB for
 * 1 GiB, and 55 MB for 10 GiB.
 */
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { Laboratory } from "../deploy/lab/laboratory.js";
import { runProgram } from "../deploy/lab/run-program.js";
import { IMAGE } from "../deploy/provision/image.mjs";
import { KIB } from "../shared/core/bytes.js";
import { MINUTE_MS, SECOND_MS } from "../shared/core/time.js";
import { assert } from "../shared/errors/assert.js";
import { memoryGrowthMb } from "./process-memory.js";
import { type Figure, median, type Progress, type Report } from "./report.js";
import { prepareSshd, type Sshd } from "./sshd.js";
import { waitUntil } from "./wait-until.js";

const HOSTS = { manager: "host1", source: "host2", target: "host3" } as const;
const ROUNDS = 3;
/** The names are in the order in which rsync copies them. */
const FILES = Array.from({ length: 100 }, (_, index) => `file${String(index).padStart(2, "0")}`);
const CHANGED_FILES = 5;
const WAIT_MS = 2 * MINUTE_MS;
/** All hosts have one kernel, and so the same uptime. */
const TASK = `trap 'cat /proc/uptime >/data/stopped; exit' TERM
  cat /proc/uptime >/data/started; sleep 100000 & wait`;

/** `dir` gets the copy. */
type RsyncPeer = Sshd & { readonly dir: string };

interface Round {
  readonly rsyncS: number;
  readonly moveS: number;
  readonly downtimeS: number;
  /** In the order of `HOSTS`. */
  readonly growthMb: readonly number[];
}

export async function benchMove(progress: Progress, sizeMib: number): Promise<Report> {
  const dir = mkdtempSync(join(tmpdir(), "skep-move-"));
  try {
    await using lab = await Laboratory.up({
      dir: join(dir, "lab"),
      hosts: 3,
      managers: 1,
      log: progress,
    });
    const sshd = await prepareSshd(lab, HOSTS.target, dir);
    await runProgram(sshd.command);
    const rounds: Round[] = [];
    for (let number = 1; number <= ROUNDS; number++) {
      const round = await measure(lab, { ...sshd, dir }, `data${number}`, sizeMib);
      progress(
        `rsync ${round.rsyncS.toFixed(1)} s, move ${round.moveS.toFixed(1)} s, downtime ${round.downtimeS.toFixed(1)} s`,
      );
      rounds.push(round);
    }
    return { bench: "move", figures: figuresOf(rounds, sizeMib) };
  } finally {
    rmSync(dir, { recursive: true });
  }
}

async function measure(
  lab: Laboratory,
  peer: RsyncPeer,
  name: string,
  sizeMib: number,
): Promise<Round> {
  const volumesOf = (host: string): string => join(lab.host(host).dockerData, "volumes");
  const source = join(volumesOf(HOSTS.source), name, "_data");
  const target = join(volumesOf(HOSTS.target), name, "_data");
  /** @returns the checksums of the files */
  const write = (files: readonly string[]): Promise<readonly string[]> => {
    const size = `${Math.ceil((sizeMib * KIB) / FILES.length)}K`;
    return forEachFile(source, files, `head -c ${size} /dev/urandom >$file; cksum $file`);
  };
  await startService(lab, name, source);
  const written = await write(FILES);
  const rsyncS = await rsyncOverSsh(lab, peer, source);

  await runProgram(["sync", "-f", source]);
  const moving = seconds(() =>
    on(lab, HOSTS.manager, `skep volume move --stop --to ${HOSTS.target} ${name}`),
  );
  // The files change after the first pass has copied them, so the last pass has to copy them again.
  const hasPassed = (): boolean =>
    readdirSync(volumesOf(HOSTS.target)).some((volume) =>
      existsSync(join(volumesOf(HOSTS.target), volume, "_data", FILES[CHANGED_FILES] ?? "")),
    );
  const changing = until(hasPassed).then(() => write(FILES.slice(0, CHANGED_FILES)));
  const growths = Object.values(HOSTS).map((host) => {
    const pid = lab.daemonsOf(host).pidOf("skepd");
    assert(pid !== undefined, "skepd runs");
    return memoryGrowthMb(pid, () => moving);
  });
  const [moveS, growthMb, changed] = await Promise.all([moving, Promise.all(growths), changing]);

  const uptimeS = (file: string): number =>
    Number.parseFloat(readFileSync(join(target, file), "utf8"));
  await until(() => uptimeS("started") > uptimeS("stopped"));
  const downtimeS = uptimeS("started") - uptimeS("stopped");
  const moved = await forEachFile(target, FILES, "cksum $file; rm $file");
  const isEqual = written.every((sum, at) => moved[at] === (changed[at] ?? sum));
  assert(isEqual, "the moved files are those that were written last");
  await on(lab, HOSTS.manager, `skep service rm ${name}`);
  return { rsyncS, moveS, downtimeS, growthMb };
}

/** @returns the lines of the output */
async function forEachFile(
  folder: string,
  files: readonly string[],
  command: string,
): Promise<readonly string[]> {
  const script = `cd "$0"; for file; do ${command}; done`;
  return (await runProgram(["sh", "-ec", script, folder, ...files])).trim().split("\n");
}

/** A pause of the target puts the task on the source. A constraint to it would prevent the move. */
async function startService(lab: Laboratory, name: string, directory: string): Promise<void> {
  await on(lab, HOSTS.manager, `skep node update --availability pause ${HOSTS.target}`);
  const flags = `--detach --no-resolve-image --name ${name} --constraint node.role==worker`;
  await on(
    lab,
    HOSTS.manager,
    `skep service create ${flags} --mount src=${name},dst=/data ${IMAGE} sh -c`,
    TASK,
  );
  await until(() => existsSync(join(directory, "started")));
  await on(lab, HOSTS.manager, `skep node update --availability active ${HOSTS.target}`);
}

async function rsyncOverSsh(
  lab: Laboratory,
  { dir, login }: RsyncPeer,
  source: string,
): Promise<number> {
  const ssh = `ssh ${login.join(" ")}`;
  const copy = join(dir, "copy");
  const paths = [`${source}/`, `root@${lab.host(HOSTS.target).address}:${copy}`];
  await runProgram(["sync", "-f", source]);
  const durationS = await seconds(() =>
    on(lab, HOSTS.source, "rsync -aHAXS --numeric-ids --rsh", ssh, ...paths),
  );
  rmSync(copy, { recursive: true });
  return durationS;
}

function figuresOf(rounds: readonly Round[], sizeMib: number): Figure[] {
  const of = (value: (round: Round) => number): number => median(rounds.map(value));
  const peers = [{ name: "rsync over SSH", value: of((one) => one.rsyncS) }];
  return [
    { name: "rsync_ratio", value: of((one) => one.moveS / one.rsyncS), unit: "x", target: 1.5 },
    {
      name: "downtime_share",
      value: of((one) => one.downtimeS / one.moveS),
      unit: "x",
      target: 0.3,
    },
    { name: "move_s", value: of((one) => one.moveS), unit: "s", peers, note: `${sizeMib} MiB` },
    { name: "downtime_s", value: of((one) => one.downtimeS), unit: "s" },
    ...Object.keys(HOSTS).map((role, index): Figure => ({
      name: `${role}_memory`,
      value: Math.max(...rounds.map(({ growthMb }) => growthMb[index] ?? 0)),
      unit: "MB",
      note: "growth of skepd during a move",
    })),
  ];
}

async function on(lab: Laboratory, host: string, words: string, ...args: string[]): Promise<void> {
  const { status, stderr } = await lab.exec(host, ["env", ...words.split(" "), ...args]);
  if (status !== 0) throw new Error(`${words}: ${stderr}`);
}

function until(holds: () => boolean): Promise<void> {
  return waitUntil(() => Promise.resolve(holds()), WAIT_MS);
}

async function seconds(work: () => Promise<void>): Promise<number> {
  const beganMs = performance.now();
  await work();
  return (performance.now() - beganMs) / SECOND_MS;
}
