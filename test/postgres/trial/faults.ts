/** The kinds of faults of the trial, the riskiest first. */
import { setTimeout as sleep } from "node:timers/promises";

import { LabCgroups } from "../../../deploy/lab/cgroups.js";
import type { Laboratory } from "../../../deploy/lab/laboratory.js";
import { labName } from "../../../deploy/lab/layout.js";
import { runProgram } from "../../../deploy/lab/run-program.js";
import { processes, sendSignal } from "../../../deploy/provision/processes.mjs";
import type { Random } from "../../../shared/ports/random.js";
import type { RunningDatabase } from "../running-database.js";
import { waitFor } from "./wait-for.js";
import type { Writers } from "./writers.js";

export interface Scene {
  readonly lab: Laboratory;
  readonly database: RunningDatabase;
  readonly writers: Writers;
  readonly random: Random;
  /** The host that is hit. */
  readonly target: string;
  /** The hosts of the other members. A partial fault spares the second. */
  readonly others: readonly [string, string];
}

type Repair = () => unknown;

export interface Fault {
  readonly name: string;
  /**
   * `host`: the other two are whole, so their writers must resume while it lasts. `link`: no host is
   * clearly at fault, so some writers may have to wait for the repair. `verdict`: no member is
   * harmed, so the writers of the other two must resume even during an update. `nothing`: outside of
   * an update, the primary must not even restart.
   */
  readonly breaks: "nothing" | "verdict" | "host" | "link" | "all";
  inject(scene: Scene): Promise<Repair>;
}

const BLOCK_SKEP = `table inet trial {
  chain input {
    type filter hook input priority -10
    iifname eth0 meta l4proto { tcp, udp } th dport 2377 drop
    iifname eth0 meta l4proto { tcp, udp } th sport 2377 drop
  }
}`;

/** etcd's JSON has the id in decimal, and the command takes it in hexadecimal. */
const REVOKE_LEASE = `
  lease=$(etcdctl get /service/db/leader --write-out=json | jq -e '.kvs[0].lease') &&
    etcdctl lease revoke "$(printf %x "$lease")"
`;

/** It fails unless the directory is on a disk of its own, and that disk is full afterwards. */
const FILL_DISK = `
  findmnt --noheadings --output SOURCE --target "$1" | grep -q ^/dev/loop || exit
  fallocate --length 1T "$1/filler"
  [ "$(stat --file-system --format %a "$1")" = 0 ]
`;

/** etcd elects another leader after one to two seconds. */
const STALL_MIN_MS = 1_500;
const STALL_MAX_MS = 2_900;

export const CUT: Fault = {
  name: "cut",
  breaks: "host",
  async inject({ lab, target }) {
    await lab.cut(target);
    return () => lab.mend(target);
  },
};

export const FAULTS: readonly Fault[] = [
  {
    name: "false verdict on a primary that keeps one standby",
    breaks: "link",
    inject: splitStandbys,
  },
  { name: "false verdict by a cut of Skep's port", breaks: "verdict", inject: blockSkep },
  { name: "power cut", breaks: "host", inject: ({ lab, target }) => cutPower(lab, [target]) },
  CUT,
  {
    name: "power cut of all hosts",
    breaks: "all",
    inject: ({ lab, others, target }) => cutPower(lab, [target, ...others]),
  },
  {
    name: "pause",
    breaks: "host",
    async inject({ lab, target }) {
      await lab.pause(target);
      return () => lab.resume(target);
    },
  },
  {
    name: "partial cut",
    breaks: "link",
    async inject({ lab, others: [other], target }) {
      await lab.cut(target, other);
      return () => lab.mend(target, other);
    },
  },
  {
    name: "one-way cut of what is received",
    breaks: "host",
    inject: ({ lab, others, target }) => cutWays(lab, others, [target]),
  },
  {
    name: "one-way cut of what is sent",
    breaks: "host",
    inject: ({ lab, others, target }) => cutWays(lab, [target], others),
  },
  {
    name: "false verdict with a partial cut",
    breaks: "link",
    async inject(scene) {
      const mend = await cutWays(scene.lab, [scene.target], [scene.others[0]]);
      const unblock = await blockSkep(scene);
      return () => Promise.all([mend(), unblock()]);
    },
  },
  { name: "stalls of etcd's members", breaks: "nothing", inject: stallEtcd },
  { name: "full disk", breaks: "host", inject: ({ lab, target }) => fillDisks(lab, [target]) },
  {
    name: "full disks of all hosts",
    breaks: "link",
    inject: ({ lab, others, target }) => fillDisks(lab, [target, ...others]),
  },
];

/** Stalls one member after the other, so each round hits the leader at least once. */
async function stallEtcd({ lab, others, random, target }: Scene): Promise<Repair> {
  const round = [target, ...others];
  let stalls = 0;
  for (const host of [...round, ...round, ...round]) {
    const members = processesOn(lab, host).filter(({ argv }) => argv[0] === "etcd");
    for (const { pid } of members) sendSignal(pid, "SIGSTOP");
    await sleep(STALL_MIN_MS + random.below(STALL_MAX_MS - STALL_MIN_MS));
    for (const { pid } of members) sendSignal(pid, "SIGCONT");
    stalls += members.length;
    await sleep(2_000);
  }
  if (stalls === 0) throw new Error("no process of etcd was found");
  return () => undefined;
}

async function fillDisks(lab: Laboratory, hosts: readonly string[]): Promise<Repair> {
  const onEach = (script: string): Promise<string[]> =>
    Promise.all(
      hosts.map((host) =>
        runProgram(lab.commandFor(host, ["sh", "-c", script, "sh", lab.host(host).dockerData])),
      ),
    );
  await onEach(FILL_DISK);
  return async () => {
    await onEach('rm "$1/filler"');
    // A daemon that cannot write its state ends. The hosts have no systemd that would start it again.
    const ended = hosts.filter((host) => lab.daemonsOf(host).pidOf("skepd") === undefined);
    await Promise.all(ended.map((host) => lab.start(host, "skepd")));
  };
}

async function cutPower(lab: Laboratory, hosts: readonly string[]): Promise<Repair> {
  await lab.cutPower(hosts);
  return () => Promise.all(hosts.map((host) => lab.on(host)));
}

async function cutWays(
  lab: Laboratory,
  senders: readonly string[],
  receivers: readonly string[],
): Promise<Repair> {
  const ways = senders.flatMap((from) => receivers.map((to) => [from, to] as const));
  await Promise.all(ways.map((way) => lab.cut(...way, "one way")));
  return () => Promise.all(ways.map((way) => lab.mend(...way, "one way")));
}

/** Skep gives up a host whose tasks still reach all others. Its writers never learn of it. */
async function blockSkep({ database, lab, target }: Scene): Promise<Repair> {
  const nft = (command: string): Promise<string> =>
    runProgram(lab.commandFor(target, ["nft", command]));
  await nft(BLOCK_SKEP);
  await waitFor(`Skep gives up ${target}`, async () =>
    (await database.members()).every(({ host }) => host !== target),
  );
  return () => nft("delete table inet trial");
}

/**
 * The worst moment for a wrong verdict. The standbys have the same position when they compare
 * themselves, so the one that is cut off may win. The primary does not notice, because its Patroni
 * hangs, and then gets further commits acknowledged by the other standby.
 */
async function splitStandbys(scene: Scene): Promise<Repair> {
  const { database, lab, others, random, target, writers } = scene;
  await waitFor(`Patroni runs on ${target}`, () => patroniOn(scene).length > 0);
  using _held = writers.hold();
  await sleep(500);
  await lab.cut(target, others[0]);
  const patroni = patroniOn(scene);
  for (const pid of patroni) sendSignal(pid, "SIGSTOP");
  await waitFor("the leader's lease is revoked", async () => {
    const docker = (...words: string[]): Promise<string> =>
      runProgram(["docker", `--host=unix://${lab.host(others[1]).dockerSocket}`, ...words]);
    const etcd = await docker("ps", "--quiet", `--filter=name=${database.stack}_db-etcd`);
    return (await docker("exec", etcd.trim(), "bash", "-c", REVOKE_LEASE)).includes("revoked");
  });
  await sleep(random.below(1_500));
  return () => {
    for (const pid of patroni) sendSignal(pid, "SIGCONT");
    return lab.mend(target, others[0]);
  };
}

function patroniOn({ lab, target }: Scene): number[] {
  return processesOn(lab, target)
    .filter(({ argv }) => argv[1]?.endsWith("patroni"))
    .map(({ pid }) => pid);
}

/** With their pids on this machine. */
function processesOn(lab: Laboratory, host: string): ReturnType<typeof processes> {
  return processes(new LabCgroups(labName(lab.dir)).pids([host]));
}
