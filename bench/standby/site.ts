/** A cluster of three managers with the applications of `test/standbys/applications/`. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";

import { callSocket, ignoreFailure } from "../../deploy/demo/recovery/call-socket.js";
import type { Argv } from "../../deploy/lab/host-command.js";
import { LabError } from "../../deploy/lab/lab-error.js";
import type { Laboratory } from "../../deploy/lab/laboratory.js";
import { type LabHost, PREFIX_LENGTH, SWITCH } from "../../deploy/lab/layout.js";
import { pollUntil } from "../../deploy/lab/poll-until.js";
import { scratchFolder } from "../../deploy/lab/record.js";
import { runProgram } from "../../deploy/lab/run-program.js";
import { MINUTE_MS } from "../../shared/core/time.js";
import { assert } from "../../shared/errors/assert.js";
import { systemClock } from "../../shared/ports/system-clock.js";
import {
  APPLICATIONS_FILE,
  importApplicationImages,
} from "../../test/standbys/applications/images.js";

export const APPLICATIONS = ["mariadb", "sqlite", "uploads"] as const;
export type Application = (typeof APPLICATIONS)[number];

/** The same file is deployed twice. Only the stack `standby` has the line. */
export type Stack = "plain" | "standby";

/** The hosts of the volumes of the stack `standby`. */
export interface Placement {
  readonly primary: string;
  readonly standby: string;
}

export interface CheckResult {
  readonly faults: readonly string[];
  readonly items: readonly string[];
}

const VOLUMES = 3;
const POLL_MS = 200;
/** The longest step is the transfer of the data for the planned switch. */
const LIMIT_MS = 5 * MINUTE_MS;
const NEVER = new AbortController().signal;

export class Site {
  readonly lab: Laboratory;

  static async prepare(lab: Laboratory): Promise<Site> {
    const site = new Site(lab);
    await Promise.all(lab.hosts.map(({ dockerSocket }) => importApplicationImages(dockerSocket)));
    const address = lab.host("host1").address.replace(/\d+$/, `254/${PREFIX_LENGTH}`);
    await site.#runOutside(["ip", "address", "replace", address, "dev", "br0"]);
    return site;
  }

  private constructor(lab: Laboratory) {
    this.lab = lab;
  }

  /** Resolves once the applications work. A pause of the other hosts puts them all on `host`. */
  async deploy(stack: Stack, host: string): Promise<void> {
    const variables = [`STANDBY=${String(stack === "standby")}`, `DOMAIN=${stack}.test`];
    const deploy = ["deploy", "--resolve-image=never", "-c", APPLICATIONS_FILE, stack];
    const others = this.lab.hosts.map(({ name }) => name).filter((name) => name !== host);
    for (const other of others) await this.skep("node", "update", "--availability=pause", other);
    await this.#runOutside(["env", ...variables, "skep", ...deploy]);
    for (const other of others) await this.skep("node", "update", "--availability=active", other);
    writeFileSync(this.#rootFile, await this.skep("route", "ca"));
    for (const application of APPLICATIONS)
      await this.waitUntil(`${application} of ${stack} to answer`, () =>
        this.check(stack, application).catch(ignoreProgramFailure),
      );
  }

  skep(...words: readonly string[]): Promise<string> {
    return this.#runOutside(["skep", ...words]);
  }

  async request(
    stack: Stack,
    application: Application,
    method: "GET" | "POST",
    path: string,
  ): Promise<unknown> {
    const name = `${application}.${stack}.test`;
    const router = `${name}:443:${this.#manager.address}`;
    const flags = ["--silent", "--show-error", "--fail-with-body", "--request", method];
    const route = ["--noproxy", name, "--resolve", router, "--cacert", this.#rootFile];
    const url = `https://${name}${path}`;
    return JSON.parse(await this.#runOutside(["curl", ...flags, ...route, url])) as unknown;
  }

  async check(stack: Stack, application: Application): Promise<CheckResult> {
    return (await this.request(stack, application, "GET", "/check")) as CheckResult;
  }

  /**
   * Waits until all volumes have a current standby, and both of their hosts are on.
   * @param sinceMs the standby must have all that was written before this time
   */
  waitForStandby(sinceMs: number): Promise<Placement> {
    return this.waitUntil("a current standby", () => this.#placement(sinceMs).catch(ignoreFailure));
  }

  async leader(): Promise<string | undefined> {
    const nodes = await callSocket(this.#manager.skepSocket, "GET /nodes");
    return nodes.find(({ ManagerStatus }) => ManagerStatus?.Leader === true)?.Description.Hostname;
  }

  /** Resolves once the host's router serves visitors. */
  async boot(host: string): Promise<void> {
    await this.lab.on(host);
    const name = "sqlite.standby.test";
    const route = ["--noproxy", name, "--resolve", `${name}:443:${this.lab.host(host).address}`];
    const curl = ["curl", "--fail", "--max-time", "2", "--cacert", this.#rootFile] as const;
    await this.waitUntil(`the router of ${host}`, async () => {
      const { status } = await this.lab.exec(SWITCH, [...curl, ...route, `https://${name}/`]);
      return status === 0 ? "serving" : undefined;
    });
  }

  /** @param check returns undefined while the condition does not hold */
  waitUntil<T>(awaited: string, check: () => T | undefined | Promise<T | undefined>): Promise<T> {
    const wait = { clock: systemClock, signal: NEVER, timeoutMs: LIMIT_MS };
    return pollUntil(awaited, wait, async () => {
      await systemClock.sleep(POLL_MS, NEVER);
      return check();
    });
  }

  async #placement(sinceMs: number): Promise<Placement | undefined> {
    const passedS = (systemClock.wallMs() - sinceMs) / 1000;
    const copies = await callSocket(this.#manager.skepSocket, "GET /skep/v1/volumes", {
      query: { ages: true },
    });
    const current = copies.filter(
      ({ Standby }) => Standby?.State === "current" && (Standby.AgeSeconds ?? Infinity) < passedS,
    );
    const primaries = new Set(current.map(({ Hostname }) => Hostname));
    const standbys = new Set(current.map(({ Standby }) => Standby?.Hostname));
    if (current.length < VOLUMES || primaries.size > 1 || standbys.size > 1) return undefined;
    const [primary = ""] = primaries;
    const [standby = ""] = standbys;
    return this.lab.isOn(primary) && this.lab.isOn(standby) ? { primary, standby } : undefined;
  }

  /** This host takes commands and requests. */
  get #manager(): LabHost {
    const host = this.lab.hosts.find(({ name }) => this.lab.isOn(name));
    assert(host !== undefined, "a host is on");
    return host;
  }

  get #rootFile(): string {
    return join(scratchFolder(this.lab.dir), "route-root.pem");
  }

  /** The visitors and the administrator are at the switch. */
  async #runOutside(command: Argv): Promise<string> {
    const env = { ...this.lab.environment(), SKEP_HOST: `unix://${this.#manager.skepSocket}` };
    const options = { env, signal: AbortSignal.timeout(LIMIT_MS) };
    return (await runProgram(this.lab.commandFor(SWITCH, command), options)).trim();
  }
}

function ignoreProgramFailure(error: unknown): undefined {
  if (!(error instanceof LabError)) throw error;
}
