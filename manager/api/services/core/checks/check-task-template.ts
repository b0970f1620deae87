/** Validates a task template: resources, restart policy, placement, and its container. */
import type { GenericResource } from "../../../../../shared/docker-api/resources.js";
import type { RestartPolicy, TaskSpec } from "../../../../../shared/docker-api/task-spec.js";
import {
  InvalidArgumentError,
  UnimplementedError,
} from "../../../../../shared/errors/cluster-error.js";
import { inField, InvalidFieldError } from "../../../../../shared/errors/invalid-field.js";
import { MalformedRequestError } from "../../../../../shared/errors/malformed-request.js";
import { parseConstraints } from "../../../../../shared/model/constraint.js";
import { checkResolverNames } from "../../../../../shared/model/resolver-names.js";
import { NANO_CPUS_PER_CPU } from "../../../../../shared/model/resources.js";
import { checkContainer } from "./check-container.js";

/** A thousandth of a CPU, the smallest share that the kernel can schedule. */
const NANO_CPUS_MIN = 1e6;
/** Minimum memory in which a container starts. */
const MEMORY_BYTES_MIN = 4 * 1024 * 1024;

/** @throws InvalidArgumentError, UnimplementedError */
export function checkTaskTemplate(template: TaskSpec): void {
  const { Limits: limits = {}, Reservations: reservations = {} } = template.Resources ?? {};
  for (const [name, amounts] of Object.entries({ Limits: limits, Reservations: reservations })) {
    inField(`TaskTemplate.Resources.${name}.NanoCPUs`, () => checkCpus(amounts.NanoCPUs ?? 0));
    inField(`TaskTemplate.Resources.${name}.MemoryBytes`, () =>
      checkMemory(amounts.MemoryBytes ?? 0),
    );
  }
  inField("TaskTemplate.Resources.Reservations.GenericResources", () =>
    checkGenerics(reservations.GenericResources ?? []),
  );
  checkRestart(template.RestartPolicy ?? {});
  inField("TaskTemplate.Placement.Constraints", () =>
    parseConstraints(template.Placement?.Constraints ?? []),
  );
  inField("TaskTemplate.Networks", () =>
    checkResolverNames(
      "alias",
      (template.Networks ?? []).flatMap(({ Aliases = [] }) => Aliases),
    ),
  );
  checkRuntime(template);
}

function checkCpus(nanoCpus: number): void {
  if (nanoCpus !== 0 && nanoCpus < NANO_CPUS_MIN) {
    const cpus = formatNumber(nanoCpus / NANO_CPUS_PER_CPU);
    const least = formatNumber(NANO_CPUS_MIN / NANO_CPUS_PER_CPU);
    throw new InvalidArgumentError(`invalid cpu value ${cpus}: Must be at least ${least}`);
  }
}

function checkMemory(bytes: number): void {
  if (bytes !== 0 && bytes < MEMORY_BYTES_MIN) {
    throw new InvalidArgumentError(`invalid memory value ${bytes}: Must be at least 4MiB`);
  }
}

/** The cluster chooses which resources of a kind a task gets. */
function checkGenerics(generics: readonly GenericResource[]): void {
  const counted = new Set<string>();
  for (const { NamedResourceSpec: named, DiscreteResourceSpec: discrete } of generics) {
    const kind = discrete?.Kind ?? named?.Kind ?? "";
    if (kind === "") throw new InvalidArgumentError("invalid generic resource: it needs a kind");
    if (discrete === undefined) continue;
    if ((discrete.Value ?? 0) < 0) {
      throw new InvalidArgumentError(`invalid generic resource ${kind}: it cannot be negative`);
    }
    if (counted.has(kind)) {
      throw new InvalidArgumentError(`duplicate generic resource ${kind}`);
    }
    counted.add(kind);
  }
}

function checkRestart(policy: RestartPolicy): void {
  if ((policy.Delay ?? 0) < 0) {
    throw new InvalidFieldError(
      "TaskTemplate.RestartPolicy.Delay",
      "TaskSpec: restart-delay cannot be negative",
      "it cannot be negative",
    );
  }
  if ((policy.Window ?? 0) < 0) {
    throw new InvalidFieldError(
      "TaskTemplate.RestartPolicy.Window",
      "TaskSpec: restart-window cannot be negative",
      "it cannot be negative",
    );
  }
}

function checkRuntime(template: TaskSpec): void {
  const runtime = template.Runtime ?? "container";
  if (runtime === "plugin") {
    throw new UnimplementedError("services that run plugins are not available");
  }
  if (runtime !== "container") throw new MalformedRequestError("unsupported Runtime");
  const hasOther =
    template.PluginSpec !== undefined || template.NetworkAttachmentSpec !== undefined;
  if (template.ContainerSpec === undefined || hasOther) {
    throw new MalformedRequestError("mismatched Runtime and *Spec fields");
  }
  checkContainer(template.ContainerSpec);
}

const EXPONENT_BELOW = 1e-4;

/** Formats numbers as Go's `%g`: small ones get an exponent of two digits, `1e-05`. */
function formatNumber(value: number): string {
  if (value === 0 || Math.abs(value) >= EXPONENT_BELOW) return String(value);
  return value.toExponential().replace(/e([+-])(\d)$/, "e$10$2");
}
