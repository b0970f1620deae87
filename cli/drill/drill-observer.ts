/** Measures a live drill from outside: requests to the URLs, and what a manager says of the node's tasks. */
import { pause } from "../../shared/async/signals.js";
import type { JudgedLoss } from "../../shared/docker-api/drill.js";
import type { Node } from "../../shared/docker-api/node-spec.js";
import type { Task } from "../../shared/docker-api/task.js";
import type { Clock } from "../../shared/ports/clock.js";
import type { Client } from "../daemon/client.js";
import { unless } from "../optional-answer.js";
import type { Incident, RequestOutcome, Sample } from "../report/core/recording.js";
import {
  type DrillRecord,
  type DrillUrl,
  probedUrls,
  type Replacement,
  type ServiceState,
} from "./core/drill-results.js";
import { ProbePace } from "./core/probe-pace.js";
import type { Probe } from "./probe-url.js";

/** Each URL gets 10 requests a second at most, and all of them together 50. */
const PROBE_EVERY_MS = { each: 100, any: 20 };
const LOOK_EVERY_MS = 100;

/** A timer may fire a little early, so each wait is this much longer. */
const TIMER_MARGIN_MS = 2;
/** With more services than this, all tasks are read, so that the request's path stays short. */
const FILTERED_SERVICES_MAX = 100;

export interface DrillSubject {
  readonly client: Client;
  readonly clock: Clock;
  readonly nodes: readonly Node[];
  readonly node: Node;
  readonly loss: JudgedLoss;
  readonly jobIds: ReadonlySet<string>;
  readonly urls: readonly DrillUrl[];
  readonly probe: Probe;
  readonly print: (line: string) => void;
}

export class DrillObserver {
  /** Set once the manager has accepted the drill. */
  isolation: Incident | undefined;
  returnedAtMs: number | undefined;
  readonly #subject: DrillSubject;
  readonly #fromMs: number;
  readonly #requests: RequestOutcome[] = [];
  readonly #readsAtMs: number[] = [];
  readonly #samples: Sample[] = [];
  readonly #replacements = new Map<string, Replacement>();
  readonly #states = new Map<string, ServiceState[]>();
  /** The tasks from before the isolation. */
  #formerIds: ReadonlySet<string> | undefined;
  #downAtMs: number | undefined;

  constructor(subject: DrillSubject) {
    this.#subject = subject;
    this.#fromMs = subject.clock.nowMs();
  }

  /** Resolves after `signal` has aborted and the last request has ended. */
  async run(signal: AbortSignal): Promise<void> {
    await Promise.all([
      this.#sendRequests(signal),
      this.#repeat(() => this.#readNode(signal), signal),
      this.#repeat(() => this.#readTasks(signal), signal),
    ]);
  }

  record(isolation: Incident, untilMs: number): Omit<DrillRecord, "isInterrupted"> {
    const { jobIds, loss, urls } = this.#subject;
    return {
      run: {
        system: "Skep",
        fromMs: this.#fromMs,
        untilMs,
        incidents: [{ ...isolation, untilMs: Math.min(isolation.untilMs, untilMs) }],
        requests: this.#requests,
        calls: { kind: "reads", atMs: this.#readsAtMs },
        samples: this.#samples,
      },
      isolation,
      urls,
      loss,
      jobIds,
      states: this.#states,
      replacements: this.#replacements,
      downAtMs: this.#downAtMs,
      returnedAtMs: this.returnedAtMs,
    };
  }

  async #sendRequests(signal: AbortSignal): Promise<void> {
    const urls = probedUrls(this.#subject.urls).map((url) => ({ url, pace: new ProbePace() }));
    const periodMs = Math.max(PROBE_EVERY_MS.any, PROBE_EVERY_MS.each / urls.length);
    const sent: Promise<void>[] = [];
    for (let tick = 0; urls.length > 0 && !signal.aborted; tick++) {
      const next = urls[tick % urls.length];
      if (next?.pace.allowsRequest(this.#subject.clock.nowMs()))
        sent.push(this.#sendRequest(next.url, next.pace));
      await this.#nextTick(periodMs, signal);
    }
    await Promise.all(sent);
  }

  /**
   * An attempt to connect is no load on the site, so it holds up no other, and the end of an outage is seen at once.
   * Many attempts may then succeed together, so the pace is asked again.
   */
  async #sendRequest(target: string, pace: ProbePace): Promise<void> {
    const { clock, probe } = this.#subject;
    const sentAtMs = clock.nowMs();
    const connection: { atMs?: number; isDropped?: boolean } = {};
    const failure = await probe(target, () => {
      connection.atMs = clock.nowMs();
      connection.isDropped = !pace.allowsRequest(connection.atMs);
      if (!connection.isDropped) pace.sent(connection.atMs);
      return !connection.isDropped;
    });
    if (connection.isDropped) return;
    const endedAtMs = clock.nowMs();
    const isAnswered = failure === undefined;
    if (connection.atMs !== undefined)
      pace.ended(connection.atMs, endedAtMs, isAnswered ? "answered" : "failed");
    this.#requests.push({ target, host: "", sentAtMs, endedAtMs, isAnswered });
  }

  /** Errors are expected during an election; they appear as a gap. */
  async #repeat(look: () => Promise<void>, signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      await unless("failed", look()).catch((error: unknown) => {
        if (!signal.aborted) throw error;
      });
      await this.#nextTick(LOOK_EVERY_MS, signal);
    }
  }

  /** Ticks keep their rate, however long the work between them takes. */
  #nextTick(periodMs: number, signal: AbortSignal): Promise<void> {
    const { clock } = this.#subject;
    const untilTickMs = periodMs - ((clock.nowMs() - this.#fromMs) % periodMs);
    return pause(clock, untilTickMs + TIMER_MARGIN_MS, signal);
  }

  /** A manager answers this only with a leader and its quorum. */
  async #readNode(signal: AbortSignal): Promise<void> {
    const { client, clock, node, print } = this.#subject;
    const { ManagerStatus, Status } = await client.request("GET /nodes/:id", {
      id: node.ID,
      signal,
    });
    const atMs = clock.nowMs();
    this.#readsAtMs.push(atMs);
    if (this.isolation === undefined) return;
    const { host, untilMs } = this.isolation;
    if (Status.State === "down" && this.#downAtMs === undefined) {
      this.#downAtMs = atMs;
      print(`${host} is down`);
    }
    const isReady = Status.State === "ready" && ManagerStatus?.Reachability !== "unreachable";
    if (isReady && atMs > untilMs && this.returnedAtMs === undefined) {
      this.returnedAtMs = atMs;
      print(`${host} is ready`);
    }
  }

  async #readTasks(signal: AbortSignal): Promise<void> {
    const { client, clock, loss, node, nodes, print } = this.#subject;
    const service = loss.Services.map(({ ID }) => ID);
    const filters = JSON.stringify(service.length > FILTERED_SERVICES_MAX ? {} : { service });
    const listed =
      service.length === 0
        ? []
        : await client.request("GET /tasks", { query: { filters }, signal });
    const tasks = listed.filter(({ ServiceID = "" }) => service.includes(ServiceID));
    const atMs = clock.nowMs();
    const { atMs: fromMs = Infinity, untilMs = Infinity } = this.isolation ?? {};
    const isCut = ({ NodeID }: Task): boolean =>
      NodeID === node.ID && atMs >= fromMs && atMs < untilMs;
    const running = tasks.filter((task) => task.Status.State === "running" && !isCut(task));
    this.#samples.push({ atMs, running: running.map(({ ID }) => ID), readyHosts: [] });
    for (const id of service) this.#noteState(id, running, atMs);
    const former = (this.#formerIds ??= new Set(tasks.map(({ ID }) => ID)));
    for (const { ID, Name = "", NodeID, Status } of tasks) {
      const hasRun = Status.State === "running" || Status.State === "complete";
      const name = withoutId(Name);
      if (!hasRun || former.has(ID) || NodeID === node.ID || this.#replacements.has(name)) continue;
      const host = nodes.find((candidate) => candidate.ID === NodeID)?.Description.Hostname ?? "";
      this.#replacements.set(name, { host, atMs });
      print(`${name} runs on ${host}`);
    }
  }

  #noteState(serviceId: string, running: readonly Task[], atMs: number): void {
    const own = running.filter(
      ({ DesiredState, ServiceID, Status }) =>
        ServiceID === serviceId && DesiredState === "running" && !Status.NodeDown,
    );
    const ready = own.filter(({ Status }) => Status.NotReady === undefined).length;
    const name = own.find(({ Status }) => Status.Role === "primary")?.Name;
    const primary = name && withoutId(name);
    const states = this.#states.get(serviceId) ?? [];
    if (primary !== undefined && primary !== states.at(-1)?.primary)
      this.#subject.print(`${primary} is the primary`);
    states.push({ atMs, ready, primary });
    this.#states.set(serviceId, states);
  }
}

function withoutId(taskName: string): string {
  return taskName.slice(0, taskName.lastIndexOf("."));
}
