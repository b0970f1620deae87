/** Debian's Pebble, the ACME server for tests. It listens only on the address that it is given. */
import { type ChildProcess, execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";

import { provideDebianPackages } from "../../deploy/provision/debian-packages.mjs";
import { closedAddress } from "../setup/closed-address.js";
import { selfSigned } from "./self-signed.js";

export interface PebbleOptions {
  /** Precedes each command, such as `nsenter --net=… --`. It must run the command in its own process. */
  readonly prefix?: readonly string[];
  /** For Pebble's files, where the prefix hides the temporary folder. */
  readonly folder?: string;
  /** The IPv4 address of the directory. Default: 127.0.0.1. */
  readonly address?: string;
  /** Default: a free one. */
  readonly port?: number;
  /** Where challenges are fetched. */
  readonly validationPort: number;
  /**
   * `all`: every name has this IPv4 address. `server`: `host:port` of a DNS server. `system`: /etc/hosts
   * and the resolver, as the prefix shows them.
   */
  readonly dns: { readonly all: string } | { readonly server: string } | "system";
  /** Default: five years. */
  readonly lifetimeSeconds?: number;
  /** Runs the Pebble of Debian 13, whose window is two days wide, whatever the lifetime. */
  readonly hasRenewalInfo?: boolean;
  /** HMAC keys in base64url by their ids. With them, accounts need a binding. */
  readonly bindings?: Readonly<Record<string, string>>;
}

const PEBBLE = { name: "pebble", packages: ["pebble"], paths: ["usr/bin"] };
const NEWER_PEBBLE = { ...PEBBLE, name: "pebble-trixie", suite: "trixie" };
const START_ATTEMPTS = 300;

/** Pebble otherwise sleeps before it validates, and rejects nonces and reuses authorizations by chance. */
const ENVIRONMENT = { PEBBLE_VA_NOSLEEP: "1", PEBBLE_WFE_NONCEREJECT: "0", PEBBLE_AUTHZREUSE: "0" };

const PRINT_ROOT = `require("https").get(process.argv[1], { ca: process.argv[2] }, (r) => r.pipe(process.stdout))`;

export class Pebble implements AsyncDisposable {
  directory = "";
  /** For the connection to the directory: the setting `acmeRoots`. */
  rootsPem = "";
  /** What clients of the routes must trust. Each start has another. */
  issuingRootPem = "";
  /** All output so far. */
  log = "";
  readonly #options: PebbleOptions;
  readonly #folder: string;
  readonly #children: ChildProcess[] = [];

  private constructor(options: PebbleOptions, folder: string) {
    this.#options = options;
    this.#folder = folder;
  }

  static async start(options: PebbleOptions): Promise<Pebble> {
    const pebble = new Pebble(
      options,
      await mkdtemp(join(options.folder ?? tmpdir(), "skep-pebble-")),
    );
    try {
      await pebble.#start();
    } catch (cause) {
      await pebble[Symbol.asyncDispose]();
      throw new Error(`Pebble did not start: ${pebble.log}`, { cause });
    }
    return pebble;
  }

  /** The number of orders by name. Pebble logs a name at the validation; other orders are `unvalidated`. */
  orders(): Record<string, number> {
    const names = this.log.match(/(?<=Pulled a task .*? Value:")[^"]+/g) ?? [];
    const unvalidated = (this.log.match(/Added order /g) ?? []).length - names.length;
    const counts: Record<string, number> = unvalidated > 0 ? { unvalidated } : {};
    for (const name of names) counts[name] = (counts[name] ?? 0) + 1;
    return counts;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const child of this.#children) if (child.kill("SIGKILL")) await once(child, "exit");
    await rm(this.#folder, { recursive: true, force: true });
  }

  async #start(): Promise<void> {
    const { address = "127.0.0.1", bindings, lifetimeSeconds, validationPort } = this.#options;
    const release = this.#options.hasRenewalInfo ? NEWER_PEBBLE : PEBBLE;
    const programs = join(await provideDebianPackages(release), "usr/bin");
    const port = this.#options.port ?? (await closedAddress()).split(":")[1] ?? "";
    const { certificatePem, keyPem } = await selfSigned([address]);
    const [config, pair] = [join(this.#folder, "config.json"), join(this.#folder, "tls.pem")];
    const management = `${address}:${(await closedAddress()).split(":")[1] ?? ""}`;
    const pebble = {
      listenAddress: `${address}:${port}`,
      managementListenAddress: management,
      certificate: pair,
      privateKey: pair,
      httpPort: validationPort,
      certificateValidityPeriod: lifetimeSeconds,
      externalAccountBindingRequired: bindings !== undefined,
      externalAccountMACKeys: bindings,
    };
    await writeFile(pair, certificatePem + keyPem);
    await writeFile(config, JSON.stringify({ pebble }));
    this.#spawn(join(programs, "pebble"), "-config", config, ...(await this.#dnsFlags(programs)));
    await this.#logged("ACME directory available");
    this.directory = `https://${pebble.listenAddress}/dir`;
    this.rootsPem = certificatePem;
    const [command, ...args] = this.#command(
      process.execPath,
      "-e",
      PRINT_ROOT,
      "--",
      `https://${management}/roots/0`,
      certificatePem,
    );
    this.issuingRootPem = (await promisify(execFile)(command, args)).stdout;
  }

  async #dnsFlags(programs: string): Promise<string[]> {
    const { dns } = this.#options;
    if (dns === "system") return [];
    if ("server" in dns) return ["-dnsserver", dns.server];
    const server = await closedAddress();
    // By default it serves challenges too, and on all addresses.
    const unused = ["-http01=", "-https01=", "-tlsalpn01=", "-defaultIPv6="];
    const flags = [
      `-dns01=${server}`,
      `-management=${await closedAddress()}`,
      `-defaultIPv4=${dns.all}`,
    ];
    this.#spawn(join(programs, "pebble-challtestsrv"), ...unused, ...flags);
    await this.#logged("Starting management server");
    return ["-dnsserver", server];
  }

  #command(...words: readonly string[]): [string, ...string[]] {
    return [...(this.#options.prefix ?? []), ...words] as [string, ...string[]];
  }

  #spawn(...words: readonly string[]): void {
    const [command, ...args] = this.#command(...words);
    const child = spawn(command, args, { env: { ...process.env, ...ENVIRONMENT } });
    child.on("error", (error) => (this.log += error.message));
    for (const output of [child.stdout, child.stderr])
      output.on("data", (chunk: Buffer) => (this.log += chunk.toString()));
    this.#children.push(child);
  }

  async #logged(text: string): Promise<void> {
    for (let attempt = 0; !this.log.includes(text); attempt++) {
      if (attempt === START_ATTEMPTS) throw new Error(`no line with "${text}"`);
      await sleep(100);
    }
  }
}
