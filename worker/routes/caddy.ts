/**
 * One running Caddy, which is configured through the socket in its folder. Only `MOUNTED` in that folder
 * is in the container, and nothing there is trusted.
 */
import { createHash } from "node:crypto";
import { readFile, unlink, writeFile } from "node:fs/promises";
import { request } from "node:http";
import { join } from "node:path";
import { text } from "node:stream/consumers";

import { replaceFile } from "../../shared/durable-file.js";
import { InvalidArgumentError, UnavailableError } from "../../shared/errors/cluster-error.js";
import { routeAddress } from "../../shared/model/route.js";
import type { RouterReport, RouteTable } from "../../shared/model/route-table.js";
import { ADMIN_SOCKET } from "../../shared/model/router.js";
import { caddyConfig, PROBE_PASSED, probeConfig, RELOADING } from "./core/caddy-config.js";
import type { Json } from "./core/caddy-responses.js";
import { asCaddyfile, handlerOf, withOwnLines } from "./core/directives.js";
import { type ListedUpstream, requestsByAddress, UPSTREAMS_PATH } from "./core/upstream-counts.js";
import { HealthFiles } from "./health-files.js";
import type { RouterPorts } from "./router-ports.js";

export const MOUNTED = "caddy";
/** This file has the pid of Caddy and the hash of its configuration, for the next `skepd`. */
const LOADED = "loaded";
/** This file has the directives of each route, for the next `skepd` and the next Caddy. */
export const SERVED = "directives.json";
const JSON_TYPE = "application/json";
const REQUEST_LIMIT_MS = 30_000;
/** A Caddy that hangs delays the confirmation of each network state by this time. */
const COUNT_LIMIT_MS = 2_000;
const PROBLEM_LENGTH_MAX = 500;

interface Directives {
  readonly text: string;
  readonly handler: Json;
}

interface AdminRequest {
  readonly method?: "GET" | "POST";
  readonly path: string;
  readonly type?: string;
  readonly body?: string;
}

export class Caddy {
  readonly health: HealthFiles;
  /** The table that Caddy serves. It is undefined until this process has loaded or verified one. */
  table: RouteTable | undefined;
  /** A restarted container has a new pid, and has lost its configuration. */
  readonly pid: number;
  readonly #folder: string;
  readonly #ports: RouterPorts;
  /**
   * The directives in use, by the address of their route. They stay while newer ones are refused.
   */
  #served: ReadonlyMap<string, Directives> | undefined;
  /** The problems of directives by their text, and of certificates by their id. */
  readonly #refused = new Map<string, string>();

  constructor(
    { folder, pid }: { readonly folder: string; readonly pid: number },
    ports: RouterPorts,
  ) {
    this.health = new HealthFiles(folder, join(folder, MOUNTED));
    this.pid = pid;
    this.#folder = folder;
    this.#ports = ports;
  }

  get refused(): RouterReport["refused"] {
    const refused = [];
    for (const route of this.table?.routes ?? []) {
      const problem =
        this.#refused.get(route.directives ?? "") ?? this.#refused.get(route.certificateId ?? "");
      if (problem !== undefined) refused.push({ address: routeAddress(route), problem });
    }
    return refused;
  }

  /**
   * A route whose directives or certificate Caddy refuses does not hold up the others.
   * @throws UnavailableError Caddy does not answer; InvalidArgumentError it refuses the whole table
   */
  async serve(table: RouteTable): Promise<void> {
    const used = new Set(table.routes.flatMap((route) => [route.directives, route.certificateId]));
    for (const key of this.#refused.keys()) if (!used.has(key)) this.#refused.delete(key);
    const served = await this.#directivesOf(table);
    let isLoaded = false;
    while (!isLoaded) isLoaded = await this.#load(table, served);
    this.#served = served;
    await replaceFile(join(this.#folder, SERVED), JSON.stringify([...served]), "soon");
    await this.health.saveDrainDelay(table.drainDelayMs ?? 0);
    this.table = table;
  }

  /**
   * Go's HTTP server drops the requests that arrive while it shuts down, as it does in every reload. So
   * no connection may be about to send one: busy ones are asked to reconnect, and then new ones are held back.
   */
  async whileQuiet<T>(act: () => Promise<T>): Promise<T> {
    try {
      // Without the file, a few more requests have to be repeated.
      await writeFile(this.#flag, "", { flag: "wx" }).catch(() => undefined);
      await this.#ports.untilReconnected();
      return await this.#ports.holding(act);
    } finally {
      await this.#removeFlag();
    }
  }

  /** The addresses of the tasks to which requests are under way, also from before a reload. */
  async busyAddresses(): Promise<string[]> {
    return [...(await this.requestsByAddress()).keys()];
  }

  /** The number of requests under way to each task that has any, on all of its ports. */
  async requestsByAddress(): Promise<ReadonlyMap<string, number>> {
    const answer = await this.#request({ path: UPSTREAMS_PATH }, COUNT_LIMIT_MS);
    return requestsByAddress(JSON.parse(answer) as ListedUpstream[]);
  }

  get #flag(): string {
    return join(this.#folder, MOUNTED, RELOADING);
  }

  async #removeFlag(): Promise<void> {
    // The file may not exist.
    await unlink(this.#flag).catch(() => undefined);
  }

  async #directivesOf({ routes }: RouteTable): Promise<ReadonlyMap<string, Directives>> {
    const stored = (): Promise<string> =>
      readFile(join(this.#folder, SERVED), "utf8").catch(() => "[]");
    const former = this.#served ?? new Map(JSON.parse(await stored()) as [string, Directives][]);
    const usable = new Map([...former.values()].map((directives) => [directives.text, directives]));
    const served = new Map<string, Directives>();
    for (const route of routes) {
      const text = route.directives;
      if (text === undefined) continue;
      try {
        if (!usable.has(text) && !this.#refused.has(text))
          usable.set(text, await this.#check(text));
      } catch (cause) {
        if (!(cause instanceof InvalidArgumentError)) throw cause;
        this.#refused.set(text, `its directives: ${withOwnLines(cause.message)}`);
      }
      const directives = usable.get(text) ?? former.get(routeAddress(route));
      if (directives !== undefined) served.set(routeAddress(route), directives);
    }
    return served;
  }

  /** @throws InvalidArgumentError */
  async #check(text: string): Promise<Directives> {
    const answer = await this.#post("/adapt", "text/caddyfile", asCaddyfile(text));
    const handler = handlerOf((JSON.parse(answer) as { result: Json }).result);
    await this.#post("/load", JSON_TYPE, JSON.stringify(probeConfig(handler))).catch(
      (cause: unknown) => {
        if (!(cause as Error).message.startsWith(PROBE_PASSED)) throw cause;
      },
    );
    return { text, handler };
  }

  /**
   * Loads the table without the refused certificates: Go refuses some that OpenSSL reads.
   * @returns false if Caddy has just refused another certificate, so the load must be repeated
   */
  async #load(table: RouteTable, served: ReadonlyMap<string, Directives>): Promise<boolean> {
    const certificates = table.certificates.filter(({ id }) => !this.#refused.has(id));
    const config = caddyConfig(
      { ...table, certificates },
      (route) => served.get(routeAddress(route))?.handler,
    );
    try {
      await this.#loadIfChanged(JSON.stringify(config));
      return true;
    } catch (cause) {
      const [, at, problem = ""] = /PEM pair (\d+): (.*)/.exec((cause as Error).message) ?? [];
      const { id } = certificates[Number(at)] ?? {};
      if (id === undefined) throw cause;
      this.#refused.set(id, `its certificate: ${problem}`);
      return false;
    }
  }

  async #loadIfChanged(config: string): Promise<void> {
    const path = join(this.#folder, LOADED);
    const hash = `${this.pid} ${createHash("sha256").update(config).digest("hex")}`;
    const loaded = await readFile(path, "utf8").catch(() => undefined);
    if (loaded === hash) {
      // A `skepd` that was killed may have left the flag.
      await this.#removeFlag();
      return;
    }
    const load = (): Promise<string> => this.#post("/load", JSON_TYPE, config);
    if (loaded === undefined) await load();
    else {
      await writeFile(path, "unknown");
      await this.whileQuiet(() => this.#ports.replacingListeners(load));
    }
    await writeFile(path, hash);
  }

  async #post(path: string, type: string, body: string): Promise<string> {
    return await this.#request({ method: "POST", path, type, body }, REQUEST_LIMIT_MS);
  }

  async #request(
    { body, method = "GET", path, type = JSON_TYPE }: AdminRequest,
    limitMs: number,
  ): Promise<string> {
    const socketPath = join(this.#folder, MOUNTED, ADMIN_SOCKET);
    const headers = { "content-type": type, host: "127.0.0.1" };
    const signal = AbortSignal.timeout(limitMs);
    const [status, answer] = await new Promise<[number, string]>((resolve, reject) => {
      request({ socketPath, path, method, headers, agent: false, signal }, (response) => {
        text(response).then((all) => resolve([response.statusCode ?? 500, all]), reject);
      })
        .on("error", reject)
        .end(body);
    }).catch((cause: unknown) => {
      const { code = "" } = cause as NodeJS.ErrnoException;
      throw new UnavailableError(`Caddy does not answer on its socket (${code})`, { cause });
    });
    if (status === 200) return answer;
    const [, quoted = '""'] = /"error":("(?:[^"\\]|\\.)*")/.exec(answer) ?? [];
    // Caddy names every module on the way to the one that failed.
    const problem = (JSON.parse(quoted) as string).replace(
      /^.*(?:loading module '[^']*'|loading new config): /s,
      "",
    );
    throw new InvalidArgumentError(problem.slice(0, PROBLEM_LENGTH_MAX) || `status ${status}`);
  }
}
