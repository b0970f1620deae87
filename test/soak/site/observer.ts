/** Looks at the cluster again and again, and writes what has changed into the timeline. */
import { pause } from "../../../shared/async/signals.js";
import { SECOND_MS } from "../../../shared/core/time.js";
import type { Problem } from "../../../shared/docker-api/problem.js";
import type { ClusterVolume } from "../../../shared/docker-api/volume.js";
import { systemClock } from "../../../shared/ports/system-clock.js";
import type { Absence, Evidence } from "../evidence.js";
import { clockOf } from "../timeline.js";
import type { Hosts } from "./hosts.js";
import type { Managers } from "./managers.js";
import { FILES, NOTES, SHOP } from "./stacks.js";

export const ROLES = ["leader", "primary", "uploads", "notes", "standby"] as const;
export type Role = (typeof ROLES)[number];

const MEMBER = /^shop_db(-etcd)?\./;
const MEMBERS_PER_HOST = 2;
const INTERVAL_MS = 2 * SECOND_MS;

export class Observer {
  /** The last host that was seen to have the managers' leader, the database's primary, each volume, and the notes' standby. */
  readonly hostOf: Record<Role, string> = {
    leader: "",
    primary: "",
    uploads: "",
    notes: "",
    standby: "",
  };
  /** Ready hosts on which every task that should run is ready. */
  wholeHosts: readonly string[] = [];
  /** The hosts with a ready task that takes orders. */
  serverHosts: readonly string[] = [];
  /** The members of the database stay ready for some seconds without a primary. */
  hasPrimary = false;
  /** No task on a ready host is still starting. */
  isWhole = false;
  /** When the look began that gave `wholeHosts`. */
  lookedMs = 0;
  /** The times in which a host was drained, or lacked a ready member of the database or of its etcd. */
  readonly membersAway: Omit<Absence, "cause">[] = [];
  problems: readonly Problem[] = [];
  readonly #managers: Managers;
  readonly #evidence: Evidence;
  readonly #facts = new Map<string, string>();

  constructor(managers: Managers, evidence: Evidence) {
    this.#managers = managers;
    this.#evidence = evidence;
  }

  async watch(hosts: Hosts, signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      hosts.noteEndedDaemons();
      await this.look().catch((error: unknown) => this.#evidence.note("cluster", String(error)));
      await pause(systemClock, INTERVAL_MS, signal);
    }
  }

  async look(): Promise<void> {
    const lookedMs = Date.now();
    const [nodes, tasks, volumes, { Open }] = await Promise.all([
      this.#managers.read("GET /nodes"),
      this.#managers.read("GET /tasks"),
      this.#managers.read("GET /skep/v1/volumes"),
      this.#managers.read("GET /skep/v1/problems"),
    ]);
    const names = new Map<string | undefined, string | undefined>(
      nodes.map(({ Description, ID }) => [ID, Description.Hostname]),
    );
    const ready = nodes.filter(({ Status }) => Status.State === "ready").map(({ ID }) => ID);
    // A successor that waits for its restart delay has the desired state `ready`.
    const due = tasks.filter(
      ({ DesiredState, NodeID = "" }) =>
        ["ready", "running"].includes(DesiredState) && ready.includes(NodeID),
    );
    const unready = due.filter(
      ({ Status }) => Status.State !== "running" || Status.NotReady !== undefined,
    );
    const leader = nodes.find(({ ManagerStatus }) => ManagerStatus?.Leader === true);
    const primary = due.find(({ Status }) => Status.Role === "primary");
    const uploads = volumes.find(({ Key, Role }) => Key === FILES.volume && Role === "current");
    this.#noteRole("leader", names.get(leader?.ID));
    this.#noteRole("primary", names.get(primary?.NodeID));
    this.#noteRole("uploads", uploads?.Hostname);
    this.#noteNotes(volumes.filter(({ Key }) => Key === NOTES.volumeKey));
    for (const { ID, Spec, Status } of nodes)
      this.#noteFact(names.get(ID) ?? ID, `${Status.State}, ${Spec.Availability ?? ""}`);
    this.wholeHosts = ready
      .filter((id) => !unready.some(({ NodeID }) => NodeID === id))
      .map((id) => names.get(id) ?? id);
    this.serverHosts = due
      .filter((task) => task.Name?.startsWith(`${SHOP.server}.`) && !unready.includes(task))
      .map(({ NodeID = "" }) => names.get(NodeID) ?? NodeID);
    for (const { ID, Spec } of nodes) {
      const members = due.filter(
        (task) => task.NodeID === ID && MEMBER.test(task.Name ?? "") && !unready.includes(task),
      );
      if (Spec.Availability !== "active" || members.length < MEMBERS_PER_HOST)
        this.#noteMemberAway(names.get(ID) ?? ID, lookedMs);
    }
    this.hasPrimary = primary !== undefined;
    this.isWhole = unready.length === 0;
    this.lookedMs = lookedMs;
    this.#noteProblems(Open);
  }

  #noteNotes(copies: readonly ClusterVolume[]): void {
    const current = copies.find(({ Role }) => Role === "current");
    this.#noteRole("notes", current?.Hostname);
    this.#noteRole("standby", current?.Standby?.Hostname);
    if (current === undefined) return;
    const { CopyID: copyId = "", Hostname: host, Origin, Standby } = current;
    const { Hostname: standbyHost, Reason = "", State: state = "none" } = Standby ?? {};
    this.#noteFact("state of the standby", `${state} ${Reason}`.trim());

    const { placements, takeovers } = this.#evidence;
    const last = placements.at(-1);
    if (last?.copyId === copyId && last.standbyHost === standbyHost && last.state === state) return;
    const isNewCopy = placements.every((placement) => placement.copyId !== copyId);
    if (last !== undefined) last.untilMs = Date.now();
    const fromMs = last === undefined ? Date.now() : this.lookedMs;
    placements.push({ host, copyId, standbyHost, state, fromMs, untilMs: Infinity });
    if (!isNewCopy || Origin?.MomentAt === undefined) return;
    const replacedMs = copies.map(({ ReplacedAt = Origin.At }) => Date.parse(ReplacedAt));
    const atMs = Math.max(...replacedMs);
    takeovers.push({ atMs, from: Origin.From ?? "", to: host });
    this.#evidence.note(
      "cluster",
      `${host} has taken over at ${clockOf(atMs)}, with the notes of ${clockOf(Date.parse(Origin.MomentAt))}`,
    );
  }

  /** The member may have left just after the look before, and may return just before the next one. */
  #noteMemberAway(host: string, lookedMs: number): void {
    const fromMs = this.lookedMs === 0 ? lookedMs : this.lookedMs;
    const untilMs = Date.now() + INTERVAL_MS;
    const ongoing = this.membersAway.find((away) => away.host === host && away.untilMs >= fromMs);
    if (ongoing === undefined) this.membersAway.push({ host, fromMs, untilMs });
    else ongoing.untilMs = untilMs;
  }

  #noteRole(role: Role, host: string | undefined): void {
    if (host !== undefined) this.hostOf[role] = host;
    this.#noteFact(role, host === undefined ? "none" : `on ${host}`);
  }

  #noteFact(subject: string, fact: string): void {
    if (this.#facts.get(subject) !== fact) this.#evidence.note("cluster", `${subject}: ${fact}`);
    this.#facts.set(subject, fact);
  }

  #noteProblems(open: readonly Problem[]): void {
    const lacks = (list: readonly Problem[]) => (problem: Problem) =>
      !list.some(({ ID }) => ID === problem.ID);
    for (const problem of open) this.#evidence.problems.add(`${nameOf(problem)}: ${problem.Cause}`);
    for (const problem of open.filter(lacks(this.problems)))
      this.#evidence.note("problem", `${nameOf(problem)} has opened: ${problem.Cause}`);
    for (const problem of this.problems.filter(lacks(open)))
      this.#evidence.note("problem", `${nameOf(problem)} has closed`);
    this.problems = open;
  }
}

export function nameOf({ Kind, Subject }: Problem): string {
  return `${Kind} ${Subject.Name}`;
}
