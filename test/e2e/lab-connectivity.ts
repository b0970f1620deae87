/**
 * Compares names, virtual addresses, published ports and FDB entries on a laboratory's hosts with
 * the cluster's tasks. They are read from each host's DNS server and kernel. A task that changed a
 * moment ago may be included or not.
 */
import { RESOLVER_CODE } from "../network/resolver-code.js";
import { macOf } from "../network/two-hosts.js";
import { ADDRESS_OF, type Host, HOSTS, type LabServices } from "./lab-services.js";

/** The documented limit: names are correct within a second of a change. */
const KNOWN_WITHIN_MS = 1_000;

/**
 * The service to check, its published port and network, and a global service whose tasks run the
 * checks.
 */
export interface ConnectivityTarget {
  readonly service: string;
  readonly port: number;
  readonly network: string;
  readonly clientService: string;
}

interface ShownTask {
  readonly NodeID?: string;
  readonly UpdatedAt: string;
  readonly DesiredState: string;
  readonly Status: { readonly State: string; readonly Message: string };
  readonly NetworksAttachments?: readonly {
    readonly Network: { readonly Spec: { readonly Name: string } };
    readonly Addresses: readonly string[];
  }[];
}

interface ShownNode {
  readonly ID: string;
  readonly UpdatedAt: string;
  readonly Description: { readonly Hostname: Host };
  readonly Status: { readonly State: string };
}

/** State of one host. */
interface HostState {
  readonly names: readonly string[];
  readonly virtual: readonly string[];
  readonly published: readonly string[];
  readonly forwarding: readonly string[];
}

/** Runs in a task's network namespace and prints the state of the task and its host as JSON. */
const READ_STATE = `${RESOLVER_CODE}
const [gateway, service, vip, port] = process.argv.slice(1);
const said = (...words) => new Promise((resolve) =>
  require("child_process").execFile(words[0], words.slice(1), (_error, stdout) => resolve(stdout)));
const onHost = ["nsenter", "--target", "1", "--net", "--"];
const all = (text, pattern) => [...text.matchAll(pattern)].map((found) => found.slice(1).join(" ")).sort();
const ADDRESS = "((?:\\\\d+\\\\.){3}\\\\d+)";
Promise.all([
  resolverOf(gateway)("tasks." + service).catch(({ code }) => (code === "ENOTFOUND" ? [] : [code])),
  said("nft", "list", "table", "ip", "skep_vip"),
  said(...onHost, "nft", "list", "chain", "ip", "skep", "tcp_" + port),
  said(...onHost, "bridge", "fdb", "show"),
]).then(([names, rules, chain, entries]) => console.log(JSON.stringify({
  names,
  virtual: all(rules, new RegExp(vip.replaceAll(".", "[.]") + " [.] \\\\S+ : " + ADDRESS, "g")),
  published: all(chain, new RegExp(ADDRESS, "g")),
  forwarding: all(entries, /^(\\S+) dev skvx.* dst (\\S+)/gm),
})));
`;

export class LabConnectivity {
  readonly #on: LabServices;
  readonly #target: ConnectivityTarget;
  readonly #clients: ReadonlyMap<Host, readonly [string, string]>;
  readonly #vip: string;

  static async create(on: LabServices, target: ConnectivityTarget): Promise<LabConnectivity> {
    const clients = await on.containersOf(target.clientService, target.network);
    const found = clients.map(async ({ host, id }) => {
      const pid = await on.run(host, ["docker", "inspect", "--format", "{{.State.Pid}}", id]);
      const script = "sed -n 's/^nameserver //p' /etc/resolv.conf | head -n 1";
      const gateway = await on.run(host, ["docker", "exec", id, "sh", "-c", script]);
      return [host, [pid, gateway]] as const;
    });
    const vip = await on.vipOf(target.service, target.network);
    return new LabConnectivity(on, target, new Map(await Promise.all(found)), vip);
  }

  private constructor(
    on: LabServices,
    target: ConnectivityTarget,
    clients: ReadonlyMap<Host, readonly [string, string]>,
    vip: string,
  ) {
    this.#on = on;
    this.#target = target;
    this.#clients = clients;
    this.#vip = vip;
  }

  /** @returns differences on any of these hosts; empty if everything is correct */
  async differences(hosts: readonly Host[] = HOSTS): Promise<string[]> {
    const beganMs = Date.now();
    const states = await Promise.all(
      hosts.map(async (host) => [host, await this.#stateOf(host)] as const),
    );
    const tasks = await this.#tasks(beganMs - KNOWN_WITHIN_MS);
    return states.flatMap(([host, has]) => this.#differencesOn(host, has, tasks));
  }

  #differencesOn(host: Host, has: HostState, tasks: readonly PlacedTask[]): string[] {
    const compare = (what: string, seen: readonly string[], kind: "address" | "published") => {
      const due = tasks.filter(({ state }) => state === "serving").map((task) => task[kind]);
      const may = tasks.filter(({ state }) => state !== "silent").map((task) => task[kind]);
      return [
        ...due.filter((one) => !seen.includes(one)).map((one) => `${host} ${what} without ${one}`),
        ...seen.filter((one) => !may.includes(one)).map((one) => `${host} ${what} with ${one}`),
      ];
    };
    const entries = tasks
      .filter((task) => task.state === "serving" && task.host !== host)
      .map((task) => `${macOf(task.address)} ${ADDRESS_OF[task.host]}`);
    return [
      ...compare("names", has.names, "address"),
      ...compare("virtual", has.virtual, "address"),
      ...compare("published", has.published, "published"),
      ...entries
        .filter((entry) => !has.forwarding.includes(entry))
        .map((entry) => `${host} without entry ${entry}`),
    ];
  }

  async #stateOf(host: Host): Promise<HostState> {
    const [pid = "", gateway = ""] = this.#clients.get(host) ?? [];
    const { port, service } = this.#target;
    const inTask = ["nsenter", "--target", pid, "--net", "--"] as const;
    const command = [process.execPath, "-e", READ_STATE, gateway, service, this.#vip, String(port)];
    return JSON.parse(await this.#on.run(host, [...inTask, ...command])) as HostState;
  }

  /** As reported by a manager. @param knownMs changes before this time must be known, Unix time */
  async #tasks(knownMs: number): Promise<readonly PlacedTask[]> {
    const filters = { service: [this.#target.service] };
    const query = encodeURIComponent(JSON.stringify(filters));
    const [tasks, nodes] = await Promise.all([
      this.#on.get<readonly ShownTask[]>(`/tasks?filters=${query}`),
      this.#on.get<readonly ShownNode[]>("/nodes"),
    ]);
    const nodesById = new Map(nodes.map((node) => [node.ID, node]));
    return tasks.flatMap((task) => {
      const { NetworksAttachments: all = [] } = task;
      const node = nodesById.get(task.NodeID ?? "");
      if (node === undefined) return [];
      const on = (name: string): string =>
        all.find(({ Network }) => Network.Spec.Name === name)?.Addresses[0]?.split("/")[0] ?? "";
      const isServing =
        task.DesiredState === "running" &&
        task.Status.State === "running" &&
        task.Status.Message !== "unhealthy" &&
        node.Status.State !== "down";
      const steady = isServing ? "serving" : "silent";
      const changedMs = Math.max(Date.parse(task.UpdatedAt), Date.parse(node.UpdatedAt));
      const state = changedMs > knownMs ? "changing" : steady;
      const host = node.Description.Hostname;
      return [{ host, state, address: on(this.#target.network), published: on("ingress") }];
    });
  }
}

interface PlacedTask {
  readonly host: Host;
  readonly state: "serving" | "changing" | "silent";
  readonly address: string;
  readonly published: string;
}
