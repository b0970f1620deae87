/**
 * The hosts that one `skep cluster` command works on: logged in and inspected, with the cluster that
 * they are in, and a line of progress for each.
 */
import type { JsonRoute, ResponseOf } from "../../shared/api-routes.js";
import { SECOND_MS } from "../../shared/core/time.js";
import type { Swarm } from "../../shared/docker-api/swarm-spec.js";
import type { SystemInfo } from "../../shared/docker-api/system.js";
import {
  ClusterError,
  FailedPreconditionError,
  UnavailableError,
} from "../../shared/errors/cluster-error.js";
import { type Client, type RequestArguments, withOptions } from "../daemon/client.js";
import { PartialFailureError, SshError } from "../errors.js";
import { type HostFacts, parseFacts } from "./core/host-facts.js";
import type { SeenCluster, SeenHost } from "./core/plan-set-up.js";
import { INSPECT } from "./host-scripts.js";
import { messageOf, Progress } from "./progress.js";
import { type AskPassword, SshHost } from "./ssh-host.js";

/**
 * A manager without a leader answers after 5 s, and a manager that waits for its leader after 20 s.
 */
const REQUEST_LIMIT_MS = 30 * SECOND_MS;
/** A join that an interrupted command has begun ends within this time. */
const PENDING_LIMIT_MS = 30 * SECOND_MS;

export interface Host extends SeenHost {
  readonly ssh: SshHost;
  /** The id of the cluster in which the host is a manager. */
  readonly managerOf?: string | undefined;
  /** The host's address in its cluster, if the host knows it. */
  readonly nodeAddress?: string | undefined;
}

export interface ClusterState extends SeenCluster {
  readonly swarm: Swarm;
}

export class Fleet extends Progress implements Disposable {
  hosts: readonly Host[] = [];
  /** Why a host could not be reached, by its address. */
  readonly unreachable = new Map<string, string>();
  readonly #opened: SshHost[] = [];

  /**
   * Logs in to the hosts and inspects them, without changing anything.
   * @throws FailedPreconditionError if a user cannot become root
   */
  async open(addresses: readonly string[], askPassword: AskPassword): Promise<void> {
    const { env, interrupted } = this.context;
    const reached: SshHost[] = [];
    for (const address of new Set(addresses)) {
      const ssh = new SshHost(address, env, interrupted);
      this.#opened.push(ssh);
      try {
        await ssh.logIn();
      } catch (error) {
        if (!(error instanceof UnavailableError)) throw error;
        this.unreachable.set(address, error.message);
        continue;
      }
      await ssh.becomeRoot(askPassword);
      reached.push(ssh);
    }
    for (const { label } of reached) this.show(label, "checking");
    this.hosts = await Promise.all(reached.map((ssh) => this.#inspect(ssh)));
  }

  async #inspect(ssh: SshHost): Promise<Host> {
    const { clock } = this.context;
    const fromMs = clock.wallMs();
    const output = await ssh.run(INSPECT);
    const facts = parseFacts(ssh.label, output, { fromMs, untilMs: clock.wallMs() });
    return { ssh, facts, ...(await this.#membership(ssh, facts)) };
  }

  /** Reads the cluster from the first of these managers that answers. @throws ClusterError */
  readCluster(managers: readonly Host[]): Promise<ClusterState> {
    return this.onManager(managers, async (client) => {
      const swarm = await get(client, "GET /swarm");
      const nodes = await get(client, "GET /nodes");
      return { id: swarm.ID, labels: swarm.Spec.Labels ?? {}, nodes, swarm };
    });
  }

  /** @throws the first manager's ClusterError if all fail */
  async onManager<T>(managers: readonly Host[], ask: (client: Client) => Promise<T>): Promise<T> {
    const failures: ClusterError[] = [];
    for (const { ssh } of managers) {
      try {
        return await ask(ssh.client);
      } catch (error) {
        if (!(error instanceof ClusterError)) throw error;
        failures.push(error);
      }
    }
    throw failures[0] ?? new FailedPreconditionError("no manager of the cluster can be reached");
  }

  /**
   * Works on all items at once. A failure does not stop the work on the other items.
   * @throws PartialFailureError
   */
  async forEach<T>(all: readonly T[], work: (item: T) => Promise<void>): Promise<void> {
    const results = await Promise.all(
      all.map((item) => work(item).then(() => undefined, messageOf)),
    );
    const failures = results.filter((result) => typeof result === "string");
    if (failures.length > 0) throw new PartialFailureError([...new Set(failures)]);
  }

  [Symbol.dispose](): void {
    for (const ssh of this.#opened) ssh.close();
  }

  async #membership(ssh: SshHost, { skep }: HostFacts): Promise<Omit<Host, "facts" | "ssh">> {
    if (skep === "missing" || skep === "foreign") return { nodeId: undefined };
    let swarm: SystemInfo["Swarm"];
    const limit = { label: ssh.label, limitMs: PENDING_LIMIT_MS };
    const read = async (): Promise<string | undefined> => {
      swarm = (await get(ssh.client, "GET /info")).Swarm;
      return swarm?.LocalNodeState === "pending" ? "it is joining or leaving a cluster" : undefined;
    };
    const waitWhilePending = async (): Promise<void> => {
      if ((await read()) !== undefined) await this.waitUntil(limit, read);
    };
    const failure = await waitWhilePending().catch(troubleOf);
    if (typeof failure === "string")
      return {
        nodeId: undefined,
        trouble: skep === "partial" ? undefined : withRemedy(ssh, failure),
      };
    const { Cluster, Error: error = "", LocalNodeState: state, NodeID: nodeId = "" } = swarm ?? {};
    if (state === "locked")
      return { nodeId, trouble: `it is locked, and needs skep --host ${ssh.address} swarm unlock` };
    if (state === "error") return { nodeId, trouble: withRemedy(ssh, error) };
    return {
      nodeId: state === "active" ? nodeId : "",
      managerOf: Cluster?.ID,
      nodeAddress: swarm?.NodeAddr || undefined,
      trouble: state === "active" && error !== "" ? withRemedy(ssh, error) : undefined,
    };
  }
}

/** Why the daemon of a host gave no answer. */
export function troubleOf(error: unknown): string {
  return error instanceof SshError && error.isDaemonUnreachable
    ? `it does not answer. Start it there with systemctl start skepd, or read journalctl -u skepd (${error.message})`
    : messageOf(error);
}

/**
 * Rewrites the daemon's advice, which is meant for `docker` on its own host, as a `skep` command
 * that works from this machine.
 */
function withRemedy({ address }: SshHost, trouble: string): string {
  return trouble.replaceAll('"docker swarm ', `"skep --host ${address} swarm `);
}

/** Sends a request with a time limit. @throws ClusterError */
export async function get<R extends JsonRoute>(
  client: Client,
  route: R,
  ...options: RequestArguments<R>
): Promise<ResponseOf<R>> {
  const signal = AbortSignal.timeout(REQUEST_LIMIT_MS);
  try {
    return await client.request(route, ...withOptions<R>(options, { signal }));
  } catch (error) {
    if (error !== signal.reason) throw error;
    throw new UnavailableError(`${client.address} does not answer`, { cause: error });
  }
}

/** @throws PartialFailureError if there are any problems */
export function refuseFor(problems: readonly string[]): void {
  if (problems.length > 0) throw new PartialFailureError([...problems, "Nothing was changed."]);
}
