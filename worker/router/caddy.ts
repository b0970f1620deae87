/** One running Caddy, which is configured through the socket in its folder. */
import { createHash } from "node:crypto";
import { readFile, rm, writeFile } from "node:fs/promises";
import { request } from "node:http";
import { join } from "node:path";
import { text } from "node:stream/consumers";

import { InvalidArgumentError, UnavailableError } from "../../shared/errors/cluster-error.js";
import { routeAddress } from "../../shared/model/route.js";
import type { RouterReport, RouteTable, ServedRoute } from "../../shared/model/route-table.js";
import { ADMIN_SOCKET } from "../../shared/model/router.js";
import type { Clock } from "../../shared/ports/clock.js";
import { caddyConfig, type Json, RELOADING, REQUEST_LOG } from "./core/caddy-config.js";
import { asCaddyfile, handlerOf, withOwnLines } from "./core/directives.js";
import { RequestLog } from "./request-log.js";
import type { RouterPorts } from "./router-ports.js";

/** In the folder: the hash of the configuration that Caddy has, for the next `skepd`. */
const LOADED = "loaded";
/** A handshake and its first request take three round trips. */
const HANDSHAKE_MS = 300;
const REQUEST_LIMIT_MS = 30_000;
const PROBLEM_LENGTH_MAX = 500;
const NEVER = new AbortController().signal;

type Adapted = { readonly handler: Json; isProven: boolean } | { readonly problem: string };

export class Caddy {
  readonly log: RequestLog;
  /** The table that it serves, once this process has made sure of that. */
  table: RouteTable | undefined;
  readonly #folder: string;
  readonly #ports: Pick<RouterPorts, "holding">;
  readonly #clock: Clock;
  /** By the text of the directives. */
  #adapted = new Map<string, Adapted>();
  /** By the address of the route. They stay in use while newer directives are refused. */
  #served = new Map<string, Json | undefined>();

  constructor(folder: string, ports: Pick<RouterPorts, "holding">, clock: Clock) {
    this.log = new RequestLog(join(folder, REQUEST_LOG));
    this.#folder = folder;
    this.#ports = ports;
    this.#clock = clock;
  }

  get refused(): RouterReport["refused"] {
    return (this.table?.routes ?? []).flatMap((route) => {
      const adapted = this.#adaptedOf(route);
      return adapted && "problem" in adapted ? [{ address: routeAddress(route), ...adapted }] : [];
    });
  }

  /**
   * A route whose directives Caddy refuses does not hold up the others.
   * @throws UnavailableError Caddy does not answer; InvalidArgumentError it refuses the whole table
   */
  async serve(table: RouteTable): Promise<void> {
    const adapted = new Map<string, Adapted>();
    for (const text of new Set(table.routes.flatMap(({ directives }) => directives ?? [])))
      adapted.set(text, this.#adapted.get(text) ?? (await this.#adapt(text)));
    this.#adapted = adapted;
    const untried = [...adapted].filter(([, one]) => "isProven" in one && !one.isProven);
    try {
      await this.#load(
        table,
        untried.map(([text]) => text),
      );
    } catch (error) {
      if (!(error instanceof InvalidArgumentError) || untried.length === 0) throw error;
      // Some errors, such as those in regular expressions, appear only when Caddy loads them.
      await this.#load(table, []);
      for (const [text] of untried)
        await this.#load(table, [text]).catch((cause: unknown) => this.#refuse(text, cause));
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

  #adaptedOf({ directives }: ServedRoute): Adapted | undefined {
    return directives === undefined ? undefined : this.#adapted.get(directives);
  }

  async #adapt(directives: string): Promise<Adapted> {
    try {
      const answer = await this.#post("/adapt", "text/caddyfile", asCaddyfile(directives));
      return {
        handler: handlerOf((JSON.parse(answer) as { result: Json }).result),
        isProven: false,
      };
    } catch (cause) {
      if (!(cause instanceof InvalidArgumentError)) throw cause;
      return { problem: withOwnLines(cause.message) };
    }
  }

  #refuse(directives: string, cause: unknown): void {
    if (!(cause instanceof InvalidArgumentError)) throw cause;
    this.#adapted.set(directives, { problem: cause.message });
  }

  /** @param untried the directives to include although Caddy has never loaded them */
  async #load(table: RouteTable, untried: readonly string[]): Promise<void> {
    const served = new Map<string, Json | undefined>();
    const config = caddyConfig(table, (route) => {
      const [adapted, address] = [this.#adaptedOf(route), routeAddress(route)];
      const isUsable =
        adapted &&
        "handler" in adapted &&
        (adapted.isProven || untried.includes(route.directives ?? ""));
      served.set(address, isUsable ? adapted.handler : this.#served.get(address));
      return served.get(address);
    });
    await this.#loadIfChanged(JSON.stringify(config));
    this.#served = served;
    for (const adapted of untried.map((text) => this.#adapted.get(text)))
      if (adapted && "handler" in adapted) adapted.isProven = true;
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
