/**
 * Debian's `docker-registry` on a host of a laboratory, twice on the same images: with passwords,
 * and with a token server.
 */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { expect } from "vitest";

import type { Laboratory } from "../../deploy/lab/laboratory.js";
import { provideDebianPackages } from "../../deploy/provision/debian-packages.mjs";
import { createAuthority } from "../../manager/certificates/ca/authority.js";
import type { ClusterId } from "../../shared/model/ids.js";
import { callApi } from "../setup/api-client.js";
import { eventuallyPasses } from "./eventually.js";
import { TOKEN_SERVER } from "./token-server.js";

const PACKAGE = "docker-registry";
const HOST = "host1";
export const USER = "ci";

/** Bcrypt hashes, the only kind that the registry accepts; with the lowest cost. */
const HASHES = {
  first: "$2y$05$abcdefghijklmnopqrstuu3rQZA.e/048YzLTJ55aycWHfqo0a49W",
  second: "$2y$05$abcdefghijklmnopqrstuuKbPhTOR7Pvo59BRa0eQ090CMHpax.C6",
} as const;
export type Password = keyof typeof HASHES;

export class PrivateRegistry {
  /** The registry with passwords. */
  readonly basic: string;
  /** The registry with a token server. */
  readonly tokens: string;
  /** Removed by `stop`. */
  readonly folder: string;
  readonly #lab: Laboratory;

  private constructor(lab: Laboratory) {
    const { address } = lab.host(HOST);
    this.#lab = lab;
    this.basic = `${address}:5000`;
    this.tokens = `${address}:5001`;
    this.folder = mkdtempSync(join(lab.dir, "registry-"));
  }

  static async start(lab: Laboratory): Promise<PrivateRegistry> {
    const root = await provideDebianPackages({ name: PACKAGE, packages: [PACKAGE] });
    const registry = new PrivateRegistry(lab);
    const folder = registry.folder;
    registry.setPassword("first");
    const { certificatePem, keyPem } = await createAuthority("tokens" as ClusterId, Date.now());
    writeFileSync(join(folder, "root.pem"), certificatePem);
    writeFileSync(join(folder, "key.pem"), keyPem);
    writeFileSync(join(folder, "token-server.cjs"), TOKEN_SERVER);
    const realm = `http://${lab.host(HOST).address}:5002/token`;
    const token = {
      realm,
      service: "lab",
      issuer: "lab",
      rootcertbundle: join(folder, "root.pem"),
    };
    const htpasswd = { realm: "lab", path: join(folder, "htpasswd") };
    const program = join(root, "usr/bin/docker-registry");
    for (const [address, auth] of [
      [registry.basic, { htpasswd }],
      [registry.tokens, { token }],
    ] as const) {
      const storage = { filesystem: { rootdirectory: join(folder, "images") } };
      const config = { version: "0.1", storage, http: { addr: address }, auth };
      // JSON is YAML.
      const path = join(folder, `${address}.yml`);
      writeFileSync(path, JSON.stringify(config));
      await startInBackground(lab, `${program} serve ${path}`, `${path}.log`);
    }
    const server = join(folder, "token-server.cjs");
    await startInBackground(lab, `${process.execPath} ${server} ${folder} 5002`, `${server}.log`);
    await registry.#allowWithoutTls([registry.basic, registry.tokens]);
    return registry;
  }

  async stop(): Promise<void> {
    await this.#lab.exec(HOST, ["sh", "-c", `kill $(cat ${this.folder}/*.pid)`]);
    await this.#allowWithoutTls([]);
    rmSync(this.folder, { recursive: true, force: true });
  }

  /** From now on, the former password and the tokens that it was exchanged for are refused. */
  setPassword(password: Password): void {
    writeFileSync(join(this.folder, "htpasswd"), `${USER}:${HASHES[password]}\n`);
    writeFileSync(join(this.folder, "password"), password);
  }

  /** Engines read this setting again without a restart. */
  async #allowWithoutTls(servers: readonly string[]): Promise<void> {
    for (const { dockerConfig, dockerSocket, name } of this.#lab.hosts) {
      writeFileSync(dockerConfig, JSON.stringify({ "insecure-registries": servers }));
      process.kill(this.#lab.daemonsOf(name).pidOf("dockerd")!, "SIGHUP");
      await eventuallyPasses(async () => {
        const { text } = await callApi(dockerSocket, { path: "/info" });
        expect(text.includes(this.basic)).toBe(servers.includes(this.basic));
      });
    }
  }
}

async function startInBackground(lab: Laboratory, command: string, log: string): Promise<void> {
  const script = `setsid ${command} > ${log} 2>&1 < /dev/null & echo $! > ${log}.pid`;
  const { status, stderr } = await lab.exec(HOST, ["sh", "-c", script]);
  if (status !== 0) throw new Error(`cannot start ${command}: ${stderr}`);
}
