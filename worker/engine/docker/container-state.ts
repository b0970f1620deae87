/** Converts the engine's container state to a task observation: a pure function. */
import type { ContainerHealth } from "../../../shared/docker-api/engine-bodies.js";
import { type CheckedConfig, lastFailedCheck } from "../../../shared/model/container-health.js";
import { PORT_PROTOCOLS, type PublishedPort } from "../../../shared/model/task.js";
import { type Health, HEALTH_STATES, type TaskObservation } from "../core/observation.js";

/** The fields in use of `GET /containers/{id}/json`. */
export interface ContainerInspect {
  readonly Id: string;
  readonly HostConfig?: { readonly OomScoreAdj?: number | undefined };
  readonly Mounts?: readonly { readonly Source?: string }[] | null;
  readonly Config?: CheckedConfig & {
    readonly Labels?: Readonly<Record<string, string>> | null;
    readonly Tty?: boolean;
  };
  readonly State: {
    readonly Status: string;
    readonly Running: boolean;
    readonly Pid: number;
    readonly ExitCode: number;
    readonly Error: string;
    readonly OOMKilled: boolean;
    readonly FinishedAt: string;
    readonly Health?: ContainerHealth | null | undefined;
  };
  readonly NetworkSettings?: {
    readonly Ports?: Readonly<Record<string, readonly PortBinding[] | null>> | null;
  };
}

interface PortBinding {
  readonly HostPort: string;
}

/** The exit code after SIGKILL: 128 plus the signal's number. */
const KILLED_EXIT_CODE = 137;

export function observationOf(inspect: ContainerInspect): TaskObservation {
  const { Id: containerId, State: state } = inspect;
  if (state.Running) {
    const health = healthOf(state.Health?.Status);
    const failedCheck = health === "unhealthy" ? lastFailedCheck(inspect) : undefined;
    return {
      kind: "running",
      containerId,
      pid: state.Pid,
      health,
      ports: portsOf(inspect),
      ...(failedCheck !== undefined && { failedCheck }),
    };
  }
  // A container has this status after a failed start, too. A retry then fails with the same message.
  if (state.Status === "created") return { kind: "created", containerId };
  // `OOMKilled` is also set if only another process of the container was killed.
  const isOutOfMemory = state.OOMKilled && state.ExitCode === KILLED_EXIT_CODE;
  const reason = isOutOfMemory ? "killed for lack of memory (OOM)" : state.Error;
  return {
    kind: "exited",
    containerId,
    exitCode: state.ExitCode,
    ...(reason === "" ? {} : { reason }),
  };
}

/** The state of a container in `GET /containers/json`. */
export interface ListedState {
  readonly State?: string;
  /** A text for people, such as `Up 2 minutes (healthy)`. */
  readonly Status?: string;
}

/** Whether a container differs from its last observation, so that an event was missed. */
export function hasChanged(
  seen: TaskObservation | undefined,
  { State, Status = "" }: ListedState,
): boolean {
  if (State === "created" || State === undefined) return seen?.kind !== "created";
  if (State === "exited" || State === "dead") return seen?.kind !== "exited";
  if (seen?.kind !== "running") return true;
  const health = /\((healthy|unhealthy)\)$/.exec(Status)?.[1];
  return health !== undefined && health !== seen.health;
}

function healthOf(status: string | undefined): Health {
  return HEALTH_STATES.find((known) => known === status) ?? "none";
}

/**
 * Lists each published port once. The engine lists IPv4 and IPv6 separately, and if it chooses the numbers, they can
 * differ.
 */
function portsOf({ NetworkSettings }: ContainerInspect): PublishedPort[] {
  const ports: PublishedPort[] = [];
  for (const [key, bindings] of Object.entries(NetworkSettings?.Ports ?? {})) {
    const [target, protocol] = key.split("/");
    const known = PORT_PROTOCOLS.find((name) => name === protocol);
    if (known === undefined) continue;
    const published = new Set((bindings ?? []).map(({ HostPort }) => Number(HostPort)));
    for (const publishedPort of published)
      ports.push({ protocol: known, targetPort: Number(target), publishedPort });
  }
  return ports;
}

export interface InspectedContainer extends Omit<
  ContainerInspect,
  "HostConfig" | "NetworkSettings"
> {
  readonly HostConfig?: { readonly NetworkMode?: string | undefined };
  readonly NetworkSettings?: {
    readonly Networks?: Readonly<
      Record<string, { readonly IPAddress?: string; readonly GlobalIPv6Address?: string } | null>
    > | null;
  };
}

/** Where this host reaches the container; undefined without a network. */
export function addressOf({
  HostConfig,
  NetworkSettings,
  State,
}: InspectedContainer): string | undefined {
  if (!State.Running) return undefined;
  if (HostConfig?.NetworkMode === "host") return "127.0.0.1";
  const addresses = Object.values(NetworkSettings?.Networks ?? {}).flatMap((network) => [
    network?.IPAddress ?? "",
    network?.GlobalIPv6Address ?? "",
  ]);
  return addresses.find((address) => address !== "");
}
