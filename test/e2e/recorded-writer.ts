/**
 * A client that creates, updates and removes services one after the other, and records every
 * acknowledged change. A request without a response may or may not have been applied; it is sent
 * again with the same request id.
 */
import { setTimeout as sleep } from "node:timers/promises";

import type { Random } from "../../shared/ports/random.js";
import { type ApiAnswer, callApi } from "../setup/api-client.js";
import { WAIT_TIMEOUT_MS } from "./eventually.js";

export interface RecordedService {
  readonly id: string;
  readonly replicas: number;
  /** Label value that changes with every update. */
  readonly edition: string;
}

/** Services by name. */
export type Services = ReadonlyMap<string, RecordedService>;

interface Step {
  readonly name: string;
  readonly requestId: string;
  readonly method: "POST" | "DELETE";
  readonly path: string;
  readonly body?: unknown;
  /** The service after this step; undefined: removed. */
  readonly after: Omit<RecordedService, "id"> | undefined;
}

const NAMES = 4;
const REPLICAS_MAX = 3;
/** No leader. The change may or may not have been applied. */
const UNAVAILABLE = 503;
const RETRY_MS = 25;

export class RecordedWriter {
  readonly name: string;
  /** Socket of the manager in use; may be changed at any time. */
  socketPath: string;
  readonly #random: Random;
  readonly #acknowledged = new Map<string, RecordedService>();
  readonly #history: Services[] = [new Map()];
  #unanswered: Step | undefined;
  #steps = 0;

  constructor(options: {
    readonly name: string;
    readonly socketPath: string;
    readonly random: Random;
  }) {
    this.name = options.name;
    this.socketPath = options.socketPath;
    this.#random = options.random;
  }

  /** The acknowledged services, which must exist. */
  get acknowledged(): Services {
    return this.#acknowledged;
  }

  /** Number of acknowledged requests. */
  get answers(): number {
    return this.#history.length - 1;
  }

  /** The services after this number of acknowledged requests. */
  servicesAfter(answers: number): Services | undefined {
    return this.#history[answers];
  }

  /**
   * Writes until a request gets no response, or until aborted.
   * @throws Error on any error response other than 503.
   */
  async writeUntilDisconnected(stop?: AbortSignal): Promise<void> {
    while (stop?.aborted !== true) {
      const step = await this.#nextStep();
      if (step === undefined || !(await this.#execute(step))) return;
    }
  }

  /**
   * Repeats the request that got no response, until it gets one.
   * @throws Error it was not applied exactly once, or no response came in time.
   */
  async retryUnanswered(): Promise<void> {
    const step = this.#unanswered;
    if (step === undefined) return;
    const untilMs = performance.now() + WAIT_TIMEOUT_MS;
    while (!(await this.#execute(step))) {
      if (performance.now() > untilMs) throw new Error(`no response to ${step.path}`);
      await sleep(RETRY_MS);
    }
  }

  /** @returns descriptions of all services in `seen` that contradict the acknowledged changes. */
  contradictions(seen: Services): string[] {
    const names = new Set([...this.#acknowledged.keys(), ...seen.keys()]);
    const mine = [...names].filter((name) => name.startsWith(`${this.name}-`));
    return mine
      .filter((name) => !this.#isPossible(name, seen.get(name)))
      .map((name) => {
        const [is, was] = [seen.get(name), this.#acknowledged.get(name)];
        const open = this.#unanswered?.name === name ? this.#unanswered : undefined;
        return `${name}: acknowledged ${show(was)}, seen ${show(is)}, unanswered ${show(open)}`;
      });
  }

  #isPossible(name: string, seen: RecordedService | undefined): boolean {
    const acknowledged = this.#acknowledged.get(name);
    if (sameService(seen, acknowledged)) return true;
    if (this.#unanswered?.name !== name) return false;
    const { after } = this.#unanswered;
    if (after === undefined || seen === undefined) return after === seen;
    const { replicas, edition } = after;
    return sameService(seen, { id: acknowledged?.id ?? seen.id, replicas, edition });
  }

  /** @returns whether there was a response. */
  async #execute(step: Step): Promise<boolean> {
    this.#unanswered = step;
    const { name, requestId, method, path, body, after } = step;
    const headers = { "x-skep-request-id": requestId };
    const answer = await this.#call({ method, path, body, headers });
    if (answer === undefined || answer.status === UNAVAILABLE) return false;
    if (answer.status >= 300) throw new Error(`${method} ${path}: ${answer.status} ${answer.text}`);
    this.#unanswered = undefined;
    const { ID } = (answer.json ?? {}) as { readonly ID?: string };
    const id = ID ?? this.#acknowledged.get(name)?.id ?? "";
    if (after === undefined) this.#acknowledged.delete(name);
    else this.#acknowledged.set(name, { id, ...after });
    this.#history.push(new Map(this.#acknowledged));
    return true;
  }

  async #nextStep(): Promise<Step | undefined> {
    const name = `${this.name}-${this.#random.below(NAMES)}`;
    const requestId = `${this.name}/${++this.#steps}`;
    const service = this.#acknowledged.get(name);
    const after = { replicas: this.#random.below(REPLICAS_MAX + 1), edition: String(this.#steps) };
    if (service === undefined) {
      const body = specOf(name, after);
      return { name, requestId, method: "POST", path: "/services/create", body, after };
    }
    if (this.#random.below(4) === 0) {
      return { name, requestId, method: "DELETE", path: `/services/${name}`, after: undefined };
    }
    const read = await this.#call({ method: "GET", path: `/services/${name}` });
    if (read === undefined || read.status === UNAVAILABLE) return undefined;
    const { Version } = read.json as { readonly Version: { readonly Index: number } };
    const path = `/services/${service.id}/update?version=${Version.Index}`;
    return { name, requestId, method: "POST", path, body: specOf(name, after), after };
  }

  /** @returns undefined without a response: the manager is not running. */
  async #call(call: Parameters<typeof callApi>[1]): Promise<ApiAnswer | undefined> {
    try {
      return await callApi(this.socketPath, call);
    } catch {
      return undefined;
    }
  }
}

/** All services according to the manager. */
export async function readServices(socketPath: string): Promise<Services> {
  const { status, text, json } = await callApi(socketPath, { path: "/services" });
  if (status !== 200) throw new Error(`GET /services: ${status} ${text}`);
  const shown = json as readonly {
    readonly ID: string;
    readonly Spec: {
      readonly Name: string;
      readonly Labels: { readonly edition: string };
      readonly Mode: { readonly Replicated: { readonly Replicas: number } };
    };
  }[];
  return new Map(
    shown.map(({ ID: id, Spec: { Name, Labels, Mode } }) => [
      Name,
      { id, replicas: Mode.Replicated.Replicas, edition: Labels.edition },
    ]),
  );
}

function specOf(name: string, { replicas, edition }: Omit<RecordedService, "id">): unknown {
  return {
    Name: name,
    Labels: { edition },
    Mode: { Replicated: { Replicas: replicas } },
    TaskTemplate: {
      ContainerSpec: { Image: "none", Command: ["sleep", "10000"], StopGracePeriod: 1e9 },
    },
  };
}

function sameService(a: RecordedService | undefined, b: RecordedService | undefined): boolean {
  return JSON.stringify(a) === JSON.stringify(b);
}

function show(what: object | undefined): string {
  return what === undefined ? "nothing" : JSON.stringify(what);
}
