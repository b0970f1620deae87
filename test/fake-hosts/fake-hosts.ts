/**
 * Hosts for `skep cluster` that exist only in memory. They recognize its scripts, and have the few routes of the API
 * with which a cluster is formed. `test/release/set-up/` runs the scripts themselves.
 */
import { createServer, type IncomingMessage } from "node:http";
import { connect, type Socket } from "node:net";
import { duplexPair } from "node:stream";
import { text } from "node:stream/consumers";
import { finished } from "node:stream/promises";

import {
  FIND_POOL_FILE,
  GRANT_ACCESS,
  HOLD_FOLDER,
  INSPECT,
  INSTALL_DOCKER,
  POOL_FILE,
  START_DOCKER,
  UNINSTALL,
} from "../../cli/cluster/host-scripts.js";
import type { Send } from "../../cli/cluster/port-probe-main.js";
import { sendJson } from "../../shared/http-proxy.js";
import { ENCRYPTION_LABEL, ENCRYPTION_PLUGIN } from "../../shared/model/node.js";
import { inspectionOutput } from "../samples/host-facts.js";
import { readLine, type SshSession } from "./ssh-sessions.js";

/** Each with a part of its script, and what an inspection finds afterwards. */
const SCRIPTS = [
  ["install Docker", INSTALL_DOCKER, { docker: "1.47" }],
  ["start Docker", START_DOCKER, { docker: "1.47" }],
  ["install Skep", "apt_install --reinstall", { skep: "0.4.0" }],
  ["grant access", GRANT_ACCESS, { group: "yes" }],
  ["uninstall Skep", UNINSTALL, { skep: "missing" }],
] as const;
const TOKENS = { Manager: "token-of-managers", Worker: "token-of-workers" };

export interface FakeHost {
  readonly name: string;
  readonly address: string;
  /** How it differs from a fresh Debian. */
  readonly facts: Record<string, string>;
  /** What was done to it, in that order. */
  readonly changes: string[];
  /** The change that fails. */
  failing?: string | undefined;
  /** So many of its joins get no answer from the manager. */
  timedOutJoins?: number;
  /** Without one, the user is root. */
  sudoPassword?: string;
  dropsDatagrams?: boolean;
  dropsEsp?: boolean;
  kernelLacksEsp?: boolean;
  hasTemporaryFolder?: boolean;
  hasPool?: boolean;
  role?: "manager" | "worker";
  /** A real API, which answers in place of the few routes. */
  socketPath?: string;
}

export class FakeHosts {
  readonly all: FakeHost[] = [];
  /** What the managers answer to further routes, by path. An error is a refusal. */
  readonly answers = new Map<string, unknown>([
    ["/skep/v1/problems", { Open: [], Pending: [] }],
    ["/networks", []],
  ]);
  /** The nodes that joins have left when they timed out, by id. */
  readonly namelessNodes = new Map<string, object>();
  #spec: unknown;

  add(name: string, settings: Partial<FakeHost> = {}): FakeHost {
    const address = `192.0.2.${this.all.length + 1}`;
    const host = { name, address, facts: {}, changes: [], ...settings };
    this.all.push(host);
    return host;
  }

  async run({ command, host: name, stream }: SshSession): Promise<string> {
    const host = this.all.find((one) => one.name === name);
    if (host === undefined) throw new Error(`ssh: Could not resolve hostname ${name}`);
    if (command === "") return ""; // `ssh -G`
    if (command.includes("skep-connected")) return await hold(stream, "skep-connected\n");
    if (command.endsWith("dial-stdio")) return await this.#serveApi(host, stream);
    const usesSudo = command.includes("sudo");
    if (usesSudo && (await readLine(stream)) !== host.sudoPassword)
      throw new Error("sudo: a password is required");
    if ((await readLine(stream)) !== "begin") return "";
    const line = await readLine(stream);
    const script = line.replaceAll(/\\[\\n]/g, (escape) => (escape === "\\n" ? "\n" : "\\"));
    const isRoot = usesSudo || host.sudoPassword === undefined;
    if (script.endsWith("id -u")) return isRoot ? "0" : "1000";
    if (!isRoot) throw new Error("Permission denied");
    return await this.#runScript(host, script, stream);
  }

  async #runScript(host: FakeHost, script: string, stream: Socket): Promise<string> {
    if (script.endsWith(INSPECT)) {
      const time = Math.floor(Date.now() / 1000);
      const group = host.sudoPassword === undefined ? "yes" : "";
      return inspectionOutput(host.name, { time, group, ...host.facts });
    }
    if (script.endsWith(FIND_POOL_FILE)) return host.hasPool === true ? `${POOL_FILE}\n` : "";
    if (script.endsWith("dial-stdio")) return await this.#serveApi(host, stream);
    if (script.includes("--eval")) return await this.#probe(host, stream);
    if (script.includes("cat >package.deb")) return await hold(stream, "");
    if (script.endsWith(HOLD_FOLDER)) {
      host.hasTemporaryFolder = true;
      await hold(stream, "/var/lib/skep-setup.1\n");
      host.hasTemporaryFolder = false;
      return "";
    }
    const [name, , facts] = SCRIPTS.find(([, part]) => script.includes(part)) ?? [];
    if (name === undefined) throw new Error(`unknown script: ${script}`);
    change(host, name);
    Object.assign(host.facts, facts);
    return "";
  }

  async #probe({ address, dropsDatagrams, dropsEsp }: FakeHost, stream: Socket): Promise<string> {
    const answer = (value: unknown): boolean => stream.write(`${JSON.stringify(value)}\n`);
    await readLine(stream);
    answer({ addresses: [{ name: "eth0", address }], inUse: [], testsEsp: true });
    answer((JSON.parse(await readLine(stream)) as Send).map(() => true));
    await readLine(stream);
    const ports = dropsDatagrams === true ? [] : ["2377/udp", "4789/udp"];
    if (dropsEsp !== true) ports.push("esp");
    answer(this.all.flatMap((_, from) => ports.map((port) => `${from} ${address} ${port}`)));
    return "";
  }

  async #serveApi(host: FakeHost, stream: Socket): Promise<string> {
    if (host.facts["skep"] === undefined) throw new Error("skep: not found");
    if (host.socketPath !== undefined) {
      await using api = connect(host.socketPath);
      api.on("error", () => stream.destroy());
      stream.pipe(api).pipe(stream);
      return await hold(stream, "");
    }
    const server = createServer((request, response) => {
      this.#answer(host, request).then(
        (body) => sendJson(response, 200, body),
        (error: unknown) => sendJson(response, 400, { message: (error as Error).message }),
      );
    });
    // From a socket itself, the server would not read what `readLine` has put back.
    const [near, far] = duplexPair();
    stream.pipe(near).pipe(stream);
    server.emit("connection", far);
    return await hold(stream, "");
  }

  async #answer(host: FakeHost, request: IncomingMessage): Promise<unknown> {
    const body = JSON.parse((await text(request)) || "{}") as Record<string, unknown>;
    const path = request.url?.replace(/^\/v[\d.]+|\?.*/g, "");
    const { name, role } = host;
    if (path === "/info") {
      const Cluster = role === "manager" ? { ID: "cluster" } : undefined;
      const member = { LocalNodeState: "active", NodeID: `id-${name}`, Cluster };
      return { Swarm: role === undefined ? { LocalNodeState: "inactive" } : member };
    }
    if (path === "/swarm/init" || path === "/swarm/join") this.#enter(host, body);
    else if (role !== "manager") throw new Error("This node is not a swarm manager.");
    if (path === "/swarm/update") this.#spec = body;
    if (path === "/swarm")
      return { ID: "cluster", Version: { Index: 1 }, Spec: this.#spec ?? {}, JoinTokens: TOKENS };
    const members = this.all.filter((member) => member.role !== undefined);
    if (path === "/nodes") return [...members.map(nodeOf), ...this.namelessNodes.values()];
    const nodeId = path?.replace("/nodes/", "") ?? "";
    if (request.method === "DELETE") this.namelessNodes.delete(nodeId);
    const answer = this.answers.get(path ?? "") ?? this.namelessNodes.get(nodeId) ?? {};
    if (answer instanceof Error) throw answer;
    return answer;
  }

  #enter(host: FakeHost, request: Record<string, unknown>): void {
    const { AdvertiseAddr, JoinToken, RemoteAddrs, Spec } = request;
    const managers = this.all.filter(({ role }) => role === "manager");
    const isKnown = managers.some(({ address }) => String(RemoteAddrs).includes(`${address}:2377`));
    if (AdvertiseAddr !== host.address || (JoinToken !== undefined && !isKnown))
      throw new Error(`wrong addresses: ${JSON.stringify(request)}`);
    if (host.timedOutJoins !== undefined && host.timedOutJoins-- > 0) {
      const ID = `left-${this.namelessNodes.size}`;
      this.namelessNodes.set(ID, { ...nodeOf({ ...host, name: "", role: "worker" }), ID });
      throw new Error(`cannot join through ${String(RemoteAddrs)}: no answer within 5000 ms`);
    }
    const role = JoinToken === TOKENS.Worker ? "worker" : "manager";
    change(host, JoinToken === undefined ? "create" : `join as a ${role}`);
    host.role = role;
    this.#spec ??= Spec;
  }
}

function change(host: FakeHost, name: string): void {
  if (host.failing === name) throw new Error("No space left on device");
  host.changes.push(name);
}

/** Writes the output, and waits for the end of the input. */
async function hold(stream: Socket, output: string): Promise<string> {
  stream.write(output);
  await finished(stream.resume(), { writable: false });
  return "";
}

function nodeOf({ address, kernelLacksEsp, name, role }: FakeHost): object {
  const engine = kernelLacksEsp
    ? { Labels: { [ENCRYPTION_LABEL]: "unavailable: its kernel lacks IPsec ESP" } }
    : { Plugins: [{ Type: "Network", Name: ENCRYPTION_PLUGIN }] };
  const manager = { Reachability: "reachable", Addr: `${address}:2377` };
  return {
    ID: `id-${name}`,
    Spec: { Role: role },
    Description: { Hostname: name, Engine: engine },
    Status: { State: "ready", Addr: address },
    ManagerStatus: role === "manager" ? manager : undefined,
  };
}
