/** Three hosts, all of them managers, on which a demonstration breaks things. */
import type { Fault } from "../../../cli/report/core/recording.js";
import type { ServiceSpec } from "../../../shared/docker-api/service-spec.js";
import type { Task } from "../../../shared/docker-api/task.js";

export const HOSTS = ["host1", "host2", "host3"] as const;

export interface Testbed {
  /** `Skep` or `Docker Swarm`. */
  readonly system: string;
  /** A web server that answers for one more second after its stop signal. */
  readonly server: Pick<ServiceSpec, "EndpointSpec" | "TaskTemplate">;
  /** The socket of the cluster's API. */
  socketOf(host: string): string;
  /** `IP:PORT` of a running task; undefined while it has none. */
  addressOf(task: Task, host: string): string | undefined;
  /** Wraps a command, so that it runs outside of the hosts and reaches them. */
  outside(command: readonly [string, ...string[]]): readonly [string, ...string[]];
  /** Ids of the running tasks, from the host's engine and not from the cluster. */
  runningOn(host: string): Promise<readonly string[]>;
  /**
   * Breaks a host.
   * @returns a function that repairs it
   */
  inject(fault: Fault, host: string): Promise<() => Promise<void>>;
  remove(): Promise<void>;
}
