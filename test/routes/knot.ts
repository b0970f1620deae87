/** Debian's Knot with one zone, which takes updates (RFC 2136) that are signed with TSIG. */
import { type ChildProcess, execFile, spawn } from "node:child_process";
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { readdirSync } from "node:fs";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { machine, tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";

import { provideDebianPackages } from "../../deploy/provision/debian-packages.mjs";
import { closedAddress } from "../setup/closed-address.js";

export interface KnotOptions {
  /** Without a final dot, such as `shop.test`. Its name server is `ns.ZONE`. */
  readonly zone: string;
  /** Lines of a zone file, such as `www A 192.0.2.1`. Their lifetime is 1 s. */
  readonly records?: readonly string[];
  /** Precedes each command, such as `nsenter --net=… --`. It must run the command in its own process. */
  readonly prefix?: readonly string[];
  /** For Knot's files, where the prefix hides the temporary folder. */
  readonly folder?: string;
  /** The only IPv4 address on which it listens. Default: 127.0.0.1. */
  readonly address?: string;
  /** Default: a free one. */
  readonly port?: number;
}

const START_ATTEMPTS = 300;

/** @returns a root folder with `knotd`, `kdig`, `knsupdate` and all their libraries */
export function provideKnot(): Promise<string> {
  const packages = ["knot", "knot-dnsutils"];
  return provideDebianPackages({ name: "knot", packages, dependencies: "included" });
}

export class Knot implements AsyncDisposable {
  readonly address: string;
  readonly port: number;
  /** `host:port` */
  readonly server: string;
  /** The key that may update the zone. Its secret is in base64. */
  readonly key = {
    name: "skep",
    algorithm: "hmac-sha256",
    secret: randomBytes(32).toString("base64"),
  };
  /** All output so far. */
  log = "";
  readonly #options: KnotOptions;
  readonly #root: string;
  readonly #folder: string;
  #child: ChildProcess | undefined;

  private constructor(options: KnotOptions & { port: number }, root: string, folder: string) {
    this.address = options.address ?? "127.0.0.1";
    this.port = options.port;
    this.server = `${this.address}:${this.port}`;
    this.#options = options;
    this.#root = root;
    this.#folder = folder;
  }

  static async start(options: KnotOptions): Promise<Knot> {
    const root = await provideKnot();
    const port = options.port ?? Number((await closedAddress()).split(":")[1]);
    const folder = await mkdtemp(join(options.folder ?? tmpdir(), "skep-knot-"));
    const knot = new Knot({ ...options, port }, root, folder);
    try {
      await knot.#start();
    } catch (cause) {
      await knot[Symbol.asyncDispose]();
      throw new Error(`Knot did not start: ${knot.log}`, { cause });
    }
    return knot;
  }

  /** @returns the data of the records, sorted */
  async lookUp(name: string, type: string): Promise<string[]> {
    const server = [`@${this.address}`, "-p", String(this.port)];
    const [command, ...args] = this.#command("usr/bin/kdig", ...server, "+short", name, type);
    const { stdout } = await promisify(execFile)(command, args);
    return (stdout.match(/.+/g) ?? []).toSorted();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (this.#child?.kill("SIGKILL") === true) await once(this.#child, "exit");
    await rm(this.#folder, { recursive: true, force: true });
  }

  async #start(): Promise<void> {
    const { zone, records = [] } = this.#options;
    const apex = ["$TTL 1", "@ SOA ns admin 1 60 60 60 1", "@ NS ns", `ns A ${this.address}`];
    const config = join(this.#folder, "knot.conf");
    await writeFile(join(this.#folder, `${zone}.zone`), [...apex, ...records, ""].join("\n"));
    await writeFile(config, this.#config());
    const [command, ...args] = this.#command("usr/sbin/knotd", "--config", config);
    const child = spawn(command, args);
    child.on("error", (error) => (this.log += error.message));
    child.stderr.on("data", (chunk: Buffer) => (this.log += chunk.toString()));
    this.#child = child;
    const isReady = (): boolean =>
      ["] loaded", "server started"].every((text) => this.log.includes(text));
    for (let attempt = 0; !isReady(); attempt++) {
      if (attempt === START_ATTEMPTS || child.exitCode !== null)
        throw new Error("no zone is served");
      await sleep(100);
    }
  }

  #config(): string {
    return `
server:
  listen: ${this.address}@${this.port}
  rundir: ${this.#folder}
log:
  - target: stderr
    any: info
database:
  storage: ${this.#folder}
key:
  - id: ${this.key.name}
    algorithm: ${this.key.algorithm}
    secret: ${this.key.secret}
acl:
  - id: updates
    key: ${this.key.name}
    action: update
zone:
  - domain: ${this.#options.zone}
    storage: ${this.#folder}
    acl: updates
    zonefile-sync: -1
    journal-content: none
`;
  }

  /** With the packages' own dynamic linker, because a prefix may show another system's libraries. */
  #command(program: string, ...args: readonly string[]): [string, ...string[]] {
    const libraries = join(this.#root, `usr/lib/${machine()}-linux-gnu`);
    const linker = readdirSync(libraries).find((name) => name.startsWith("ld-linux")) ?? "";
    const words = [join(libraries, linker), "--library-path", libraries, join(this.#root, program)];
    return [...(this.#options.prefix ?? []), ...words, ...args] as [string, ...string[]];
  }
}
