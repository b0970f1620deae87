/** One running Caddy, which is configured through the socket in its folder. */
import { createHash } from "node:crypto";
import { readFile, rm, writeFile } from "node:fs/promises";
import { request } from "node:http";
import { join } from "node:path";
import { text } from "node:stream/consumers";

import { replaceFile } from "../../shared/durable-file.js";
import { InvalidArgumentError, UnavailableError } from "../../shared/errors/cluster-error.js";
import { routeAddress } from "../../shared/model/route.js";
import type { RouterReport, RouteTable } from "../../shared/model/route-table.js";
import { ADMIN_SOCKET } from "../../shared/model/router.js";
import type { Clock } from "../../shared/ports/clock.js";
import { caddyConfig, type Json, RELOADING, REQUEST_LOG } from "./core/caddy-config.js";
import { asCaddyfile, handlerOf, withOwnLines } from "./core/directives.js";
import { RequestLog } from "./request-log.js";
import type { RouterPorts } from "./router-ports.js";

/** In the folder: the hash of the configuration that Caddy has, for the next `skepd`. */
const LOADED = "loaded";
/** In the folder: the directives that each route has, for the next `skepd` and the next Caddy. */
export const SERVED = "directives.json";
/** A handshake and its first request take three round trips. */
const HANDSHAKE_MS = 300;
const REQUEST_LIMIT_MS = 30_000;
const PROBLEM_LENGTH_MAX = 500;
const NEVER = new AbortController().signal;

interface Directives {
  readonly text: string;
  readonly handler: Json;
}

export class Caddy {
  readonly log: RequestLog;
  /** The table that it serves, once this process has made sure of that. */
  table: RouteTable | undefined;
  readonly #folder: string;
  readonly #ports: Pick<RouterPorts, "holding">;
  readonly #clock: Clock;
  /** By the address of the route. They stay in use while newer ones are refused. */
  #served: ReadonlyMap<string, Directives> | undefined;
  /** The problems of directives, by their text. */
  readonly #refused = new Map<string, string>();

  constructor(folder: string, ports: Pick<RouterPorts, "holding">, clock: Clock) {
    this.log = new RequestLog(join(folder, REQUEST_LOG));
    this.#folder = folder;
    this.#ports = ports;
    this.#clock = clock;
  }

  get refused(): RouterReport["refused"] {
    return (this.table?.routes ?? []).flatMap((route) => {
      const problem =
        route.directives === undefined ? undefined : this.#refused.get(route.directives);
      return problem === undefined ? [] : [{ address: routeAddress(route), problem }];
    });
  }

  /**
   * A route whose directives Caddy refuses does not hold up the others.
   * @throws UnavailableError Caddy does not answer; InvalidArgumentError it refuses the whole table
   */
  async serve(table: RouteTable): Promise<void> {
    const stored = (): Promise<string> =>
      readFile(join(this.#folder, SERVED), "utf8").catch(() => "[]");
    this.#served ??= new Map(JSON.parse(await stored()) as [string, Directives][]);
    const texts = new Set(table.routes.flatMap(({ directives }) => directives ?? []));
    for (const text of this.#refused.keys()) if (!texts.delete(text)) this.#refused.delete(text);
    for (const { text } of this.#served.values()) texts.delete(text);
    const untried: Directives[] = [];
    for (const text of texts)
      await this.#unlessRefused(text, async () => untried.push(await this.#adapt(text)));
    try {
      await this.#load(table, untried);
    } catch (error) {
      if (!(error instanceof InvalidArgumentError) || untried.length === 0) throw error;
      // Some errors, such as those in regular expressions, appear only when Caddy loads them.
      await this.#load(table, []);
      for (const one of untried)
        await this.#unlessRefused(one.text, () => this.#load(table, [one]));
    }
    this.table = table;
  }

  /**
   * Go's HTTP server drops the requests that arrive while it shuts down, as it does in every reload. So
   * no connection may be about to send one: new ones are held back, and busy ones are asked to reconnect.
   */
  async whileQuiet<T>(act: () => Promise<T>): Promise<T> {
    const flag = join(this.#folder, RELOADING);
    return await this.#ports.holding(async () => {
      try {
        await writeFile(flag, "");
        await this.#clock.sleep(HANDSHAKE_MS, NEVER);
        return await act();
      } finally {
        await rm(flag, { force: true });
      }
    });
  }

  async #adapt(text: string): Promise<Directives> {
    const answer = await this.#post("/adapt", "text/caddyfile", asCaddyfile(text));
    return { text, handler: handlerOf((JSON.parse(answer) as { result: Json }).result) };
  }

  async #unlessRefused(text: string, act: () => Promise<unknown>): Promise<void> {
    try {
      await act();
    } catch (cause) {
      if (!(cause instanceof InvalidArgumentError)) throw cause;
      this.#refused.set(text, withOwnLines(cause.message));
    }
  }

  /** @param untried the directives to include although Caddy has never loaded them */
  async #load(table: RouteTable, untried: readonly Directives[]): Promise<void> {
    const former = this.#served ?? new Map<string, Directives>();
    const usable = new Map([...former.values(), ...untried].map((one) => [one.text, one]));
    const served = new Map<string, Directives>();
    const config = caddyConfig(table, (route) => {
      const directives = usable.get(route.directives ?? "") ?? former.get(routeAddress(route));
      if (directives !== undefined) served.set(routeAddress(route), directives);
      return directives?.handler;
    });
    await this.#loadIfChanged(JSON.stringify(config));
    this.#served = served;
    await replaceFile(join(this.#folder, SERVED), JSON.stringify([...served]), "soon");
  }

  async #loadIfChanged(config: string): Promise<void> {
    const path = join(this.#folder, LOADED);
    const hash = createHash("sha256").update(config).digest("hex");
    const loaded = await readFile(path, "utf8").catch(() => undefined);
    if (loaded === hash) {
      await rm(join(this.#folder, RELOADING), { force: true }); // left by a `skepd` that was killed
      return;
    }
    const load = (): Promise<string> => this.#post("/load", "application/json", config);
    if (loaded === undefined) await load();
    else {
      await writeFile(path, "unknown");
      await this.whileQuiet(load);
    }
    await writeFile(path, hash);
  }

  async #post(path: string, type: string, body: string): Promise<string> {
    const socketPath = join(this.#folder, ADMIN_SOCKET);
    const headers = { "content-type": type, host: "127.0.0.1" };
    const signal = AbortSignal.timeout(REQUEST_LIMIT_MS);
    const [status, answer] = await new Promise<[number, string]>((resolve, reject) => {
      request({ socketPath, path, method: "POST", headers, agent: false, signal }, (response) => {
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
