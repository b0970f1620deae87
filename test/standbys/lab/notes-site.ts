/** The project `notes` on a laboratory's cluster, with its visitors, as an operator sees it. */

import { afterAll, beforeEach, expect } from "vitest";

import type { Problem, ProblemList } from "../../../shared/docker-api/problem.js";
import type { ClusterVolume } from "../../../shared/docker-api/volume.js";
import type { Host, TestCluster } from "../../e2e/cluster/test-cluster.js";
import { eventually, eventuallyPasses } from "../../e2e/eventually.js";
import { runAdvice } from "../../setup/advice.js";
import type { CommandResult } from "../../setup/command-line.js";
import { patienceMs } from "../../setup/patience.js";
import { composeFile, notesFolder, type Release, VOLUMES } from "./notes-project.js";
import { Visitors, type Write } from "./visitors.js";

/** `bench standby` measures the promised times. These limits also hold on a busy machine. */
export const OUTAGE_LIMIT_MS = patienceMs(30_000);
export const LOSS_LIMIT_MS = patienceMs(10_000);
/** Most problems open after 30 s or a minute. */
const PROBLEM_LIMIT_MS = patienceMs(150_000);

export interface Roles {
  readonly primary: Host;
  readonly standby: Host;
}

/** Call it after the laboratory's own hook, so that the visitors end before their hosts. */
export function useNotesSite(cluster: TestCluster): NotesSite {
  const site = new NotesSite(cluster);
  afterAll(() => site.close());
  beforeEach(({ onTestFailed }) => {
    onTestFailed(async () => {
      for (const line of ["volume ls", "stack ps --no-trunc notes", "status"]) {
        const { stderr, stdout } = await site.attempt(line.split(" "));
        console.error(`skep ${line}\n${stdout}${stderr}`);
      }
    });
  });
  return site;
}

export class NotesSite {
  readonly visitors: Visitors;
  readonly #cluster: TestCluster;
  readonly #folder = notesFolder();
  /** The acknowledged notes whose loss a test has accepted. */
  readonly #lost = new Set<string>();

  constructor(cluster: TestCluster) {
    this.#cluster = cluster;
    this.visitors = new Visitors(cluster);
  }

  get runningHosts(): Host[] {
    const { lab } = this.#cluster;
    return lab.hosts.map(({ name }) => name as Host).filter((host) => lab.isOn(host));
  }

  attempt(words: readonly string[]): Promise<CommandResult> {
    return this.#cluster.skepOn(this.#cluster.manager).run(words);
  }

  /** The command must succeed. @returns both of its outputs */
  async skep(line: string, ...rest: string[]): Promise<string> {
    const { code, stderr, stdout } = await this.attempt([...line.split(" "), ...rest]);
    expect(code, `skep ${line}: ${stdout}${stderr}`).toBe(0);
    return stdout + stderr;
  }

  /** Writes the Compose file. @returns the flag that names it */
  write(release: Release): string {
    this.#folder.write("compose.yaml", composeFile(release));
    return `--compose-file=${this.#folder.composeFile}`;
  }

  deploy(release: Release, ...flags: string[]): Promise<string> {
    return this.skep("deploy --resolve-image=never", this.write(release), ...flags);
  }

  /** Deploys both services to one host, lets them run on all, beginning with the last, and starts the visitors. */
  async open(host: Host, release: Release): Promise<void> {
    const allow = (name: string) => this.skep(`node update --label-add notes=true ${name}`);
    await allow(host);
    await this.deploy(release);
    for (const other of this.runningHosts.toReversed()) await allow(other);
    for (const name of this.runningHosts) this.visitors.start(name);
    await this.served();
  }

  close(): void {
    this.visitors.stop();
    this.#folder[Symbol.dispose]();
  }

  served(hosts = this.runningHosts): Promise<void> {
    return this.visitors.served(hosts);
  }

  /** Switches the host on, and waits until its visitor is served. */
  async boot(host: Host): Promise<void> {
    await this.#cluster.lab.on(host);
    this.visitors.start(host);
    await this.served([host]);
  }

  copies(): Promise<ClusterVolume[]> {
    return this.#cluster.get<ClusterVolume[]>("/skep/v1/volumes");
  }

  /** Resolves once both volumes are on one host, and have a current standby on another. */
  async protected(expected: Partial<Roles> = {}): Promise<Roles> {
    let roles: Partial<Roles> = {};
    await eventuallyPasses(async () => {
      const current = (await this.copies()).filter(({ Role }) => Role === "current");
      const { Hostname, Standby } = current[0] ?? {};
      roles = { primary: Hostname as Host, standby: Standby?.Hostname as Host, ...expected };
      const due = {
        Hostname: roles.primary,
        Standby: { State: "current", Hostname: roles.standby },
      };
      expect(current).toMatchObject(VOLUMES.map((Name) => ({ Name, ...due })));
    });
    return roles as Roles;
  }

  /** The ids of the containers that run the stack's tasks. */
  async containers(host: Host): Promise<string> {
    const filter = "--filter=label=com.docker.stack.namespace=notes";
    const ids = await this.#cluster.engineOn(host).output(["ps", "--quiet", filter]);
    expect(ids.split("\n")).toHaveLength(2);
    return ids;
  }

  shell(service: "db" | "web", script: string): Promise<string> {
    return this.skep(`exec notes_${service} -- sh -ec`, script);
  }

  /** Expects that each row has its file. @returns the acknowledged writes that are missing since the last call */
  async takeLosses(): Promise<Write[]> {
    const acknowledged = this.visitors.acknowledged.filter(({ note }) => !this.#lost.has(note));
    const rows = new Set((await this.shell("db", "cat /rows/table")).trim().split("\n"));
    const files = new Set((await this.shell("web", "cat /files/host*")).split("\n"));
    expect(
      [...rows].filter((note) => !files.has(note)),
      "rows without a file",
    ).toEqual([]);
    const losses = acknowledged.filter(({ note }) => !rows.has(note));
    for (const { note } of losses) this.#lost.add(note);
    return losses;
  }

  /** Runs a change that may stop the services. It must lose no write. @returns how long no visitor was served */
  async withoutLoss(change: () => Promise<unknown>): Promise<number> {
    const beganMs = Date.now();
    await change();
    await this.served();
    const outageMs = this.visitors.outageSince(beganMs);
    expect(await this.takeLosses()).toEqual([]);
    return outageMs;
  }

  /** Runs a change during which the same containers must acknowledge every write. */
  async withoutStop(primary: Host, change: () => Promise<unknown>): Promise<void> {
    const containers = await this.containers(primary);
    await this.served();
    const beganMs = Date.now();
    await change();
    await this.served();
    expect(this.visitors.failuresSince(beganMs)).toEqual([]);
    expect(await this.containers(primary)).toBe(containers);
  }

  /** Resolves once the condition of each open problem has ended. */
  async withoutProblems(): Promise<void> {
    await eventuallyPasses(async () => {
      const open = await this.#openProblems();
      expect(open.filter(({ Recovering }) => Recovering !== true)).toEqual([]);
    });
  }

  problem(kind: string): Promise<Problem> {
    const find = async () => (await this.#openProblems()).find(({ Kind }) => Kind === kind);
    return eventually(`the problem ${kind}`, find, PROBLEM_LIMIT_MS);
  }

  /** Runs the advised command that begins with these words, in the project's folder. */
  async follow(advice: string, beginning: string): Promise<string> {
    const { stderr, stdout } = await runAdvice(advice, beginning, (line) => {
      const script = `cd "$0" && skep ${line}`;
      const { lab, manager } = this.#cluster;
      return lab.exec(manager, ["sh", "-c", script, this.#folder.path]);
    });
    return stdout + stderr;
  }

  /** The names in an archive that an advised command has written. */
  archived(file: string): Promise<string> {
    return this.#cluster.run(this.#cluster.manager, ["tar", "-tf", `${this.#folder.path}/${file}`]);
  }

  /** The bytes that the host has received since it booted. */
  async receivedBytes(host: Host): Promise<number> {
    return Number(
      await this.#cluster.run(host, ["cat", "/sys/class/net/eth0/statistics/rx_bytes"]),
    );
  }

  async #openProblems(): Promise<readonly Problem[]> {
    return (await this.#cluster.get<ProblemList>("/skep/v1/problems")).Open;
  }
}
