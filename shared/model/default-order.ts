/**
 * The order of updates for a routed service that names none: the new task starts first. Unlike an order
 * that a user has chosen, it gives way to stop-first where the new task has no room.
 */
import type { Mount } from "../docker-api/mount.js";
import type { ServiceFrame, ServiceSpec } from "../docker-api/service-spec.js";
import type { TaskSpec } from "../docker-api/task-spec.js";
import { isRouted } from "./route.js";
import { isJob } from "./service.js";

/** Which orders of the service are such a default: `update`, `rollback`, or both with a comma. */
export const DEFAULT_ORDER_LABEL = "skep.default-order";

export const ORDER_KINDS = ["update", "rollback"] as const;
export type OrderKind = (typeof ORDER_KINDS)[number];

/**
 * Files of the host that hold no data of a container. Other files in the same folders may, such as
 * `/etc/pihole`.
 */
const SYSTEM_FILES = [
  /^\/(?:proc|sys)(?:\/|$)/,
  /^\/dev\/(?:log|null|random|urandom|zero)$/,
  /^\/etc\/(?:group|hostname|hosts|localtime|machine-id|passwd|resolv\.conf|timezone)$/,
  /\.sock$/,
];

/**
 * @param spec as the user wrote it, without the API's defaults
 * @returns `spec` itself if it gets no default
 */
export function withDefaultOrder(spec: ServiceSpec): ServiceSpec {
  const { RollbackConfig: rollback, UpdateConfig: update } = spec;
  if (!isRouted(spec) || isJob(spec) || writtenMount(spec.TaskTemplate) !== undefined) return spec;
  const unnamed = Object.entries({ update, rollback }).filter(
    ([, config]) => config?.Order === undefined,
  );
  // Two versions that must not overlap in an update must not do so in a rollback either.
  if (unnamed.length === 0 || update?.Order === "stop-first") return spec;
  const first = { Parallelism: 1, Order: "start-first" } as const;
  return {
    ...spec,
    Labels: { ...spec.Labels, [DEFAULT_ORDER_LABEL]: unnamed.map(([name]) => name).join() },
    UpdateConfig: { ...first, ...update },
    RollbackConfig: { ...first, ...rollback },
  };
}

/** A default ends when the tasks begin to write to a volume, whichever client edits the service. */
export function withSafeOrder(frame: ServiceFrame, template: TaskSpec): ServiceFrame {
  return writtenMount(template) === undefined ? frame : withoutDefaultOrder(frame);
}

/** Replaces each order that is a default by stop-first. */
export function withoutDefaultOrder(frame: ServiceFrame): ServiceFrame {
  const { RollbackConfig: rollback, UpdateConfig: update } = frame;

  return {
    ...withChosenOrders(frame, ORDER_KINDS),
    ...(hasDefaultOrder(frame, "update") && { UpdateConfig: { ...update, Order: "stop-first" } }),
    ...(hasDefaultOrder(frame, "rollback") && {
      RollbackConfig: { ...rollback, Order: "stop-first" },
    }),
  };
}

/** Marks these orders as no longer being a default. */
export function withChosenOrders(spec: ServiceSpec, chosen: readonly OrderKind[]): ServiceSpec {
  const { [DEFAULT_ORDER_LABEL]: label, ...others } = spec.Labels ?? {};
  if (label === undefined) return spec;
  const left = ORDER_KINDS.filter(
    (kind) => hasDefaultOrder(spec, kind) && !chosen.includes(kind),
  ).join();
  return { ...spec, Labels: left === "" ? others : { ...others, [DEFAULT_ORDER_LABEL]: left } };
}

export function hasDefaultOrder({ Labels }: ServiceFrame, kind: OrderKind): boolean {
  return Labels?.[DEFAULT_ORDER_LABEL]?.split(",").includes(kind) === true;
}

export function writtenMount(template: TaskSpec | undefined): Mount | undefined {
  return dataMounts(template)[0];
}

/** The named volumes and the folders of the host to which tasks may write. */
export function dataMounts(template: TaskSpec | undefined): Mount[] {
  return (template?.ContainerSpec?.Mounts ?? []).filter(
    ({ Type: type = "volume", Source: source = "", ReadOnly: isReadOnly }) =>
      isReadOnly !== true &&
      source !== "" &&
      (type === "volume" || (type === "bind" && !SYSTEM_FILES.some((file) => file.test(source)))),
  );
}
