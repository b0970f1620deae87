/**
 * Describes what a node lacks for a task, as a phrase that follows the node's name: "lacks 120 MiB
 * of memory", "lacks label zone=a".
 */
import { inLargestUnit } from "../../../shared/core/bytes.js";
import type { Platform } from "../../../shared/docker-api/platform.js";
import { type Constraint, constraintValue, matchesNode } from "../../../shared/model/constraint.js";
import type { GenericDemand } from "../../../shared/model/generic-resources.js";
import type { Node } from "../../../shared/model/node.js";
import { NANO_CPUS_PER_CPU, type Resources } from "../../../shared/model/resources.js";
import type { NodeLoad } from "./node-load.js";

export const FILTER_NAMES = [
  "ready",
  "disk",
  "platform",
  "release",
  "container options",
  "network plugins",
  "network fault",
  "encryption",
  "constraints",
  "resources",
  "generic resources",
  "host ports",
  "replicas per node",
  "member volumes",
  "network file systems",
] as const;
export type FilterName = (typeof FILTER_NAMES)[number];

/** Why one filter rejects one node. */
export interface FilterFailure {
  readonly filter: FilterName;
  /** A phrase that follows the node's name in a sentence. */
  readonly reason: string;
  /** `8080/tcp`: host ports that other tasks use. */
  readonly portsTaken?: readonly string[];
  /** Missing share of the requirement, from 0 (almost enough) to 1 (nothing). */
  readonly shortfall: number;
}

export function describePlatformMismatch(
  { description }: Node,
  wanted: readonly Platform[],
): string {
  const required = wanted.map(platformName).join(" or ");
  return `is ${platformName(description?.Platform ?? {})}, not ${required}`;
}

function platformName({ OS: os = "", Architecture: architecture = "" }: Platform): string {
  return [os, architecture].filter((part) => part !== "").join("/") || "an unknown platform";
}

export function constraintFailure(constraints: readonly Constraint[], node: Node): FilterFailure {
  const unmet = constraints.filter((constraint) => !matchesNode([constraint], node));
  return {
    filter: "constraints",
    reason: unmet.map((constraint) => describeConstraint(constraint, node)).join(" and "),
    shortfall: unmet.length / constraints.length,
  };
}

const LABELS = /^(?:(?<engine>engine)|node)\.labels\.(?<name>.+)$/;

function describeConstraint({ key, operator, value }: Constraint, node: Node): string {
  const { engine, name } = LABELS.exec(key)?.groups ?? {};
  const own = constraintValue(key, node) ?? "";
  if (name === undefined) {
    return operator === "==" ? `has ${key} ${own || "unknown"}, not ${value}` : `has ${key} ${own}`;
  }
  const kind = engine === undefined ? "label" : "engine label";
  if (operator === "!=") return `has ${kind} ${name}=${own}`;
  const instead = own === "" ? "" : ` (it has ${name}=${own})`;
  return `lacks ${kind} ${name}=${value}${instead}`;
}

export function resourceFailure({ available }: NodeLoad, wanted: Resources): FilterFailure {
  const shortages = [
    shortageOf(wanted.nanoCpus, available.nanoCpus, formatCpus),
    shortageOf(
      wanted.memoryBytes,
      available.memoryBytes,
      (bytes) => `${formatBytes(bytes)} of memory`,
    ),
    shortageOf(wanted.pids, available.pids, (count) => `${count} processes`),
  ].filter((amount) => amount !== undefined);
  return {
    filter: "resources",
    reason: `lacks ${shortages.map(({ words }) => words).join(" and ")}`,
    shortfall: Math.max(...shortages.map(({ share }) => share)),
  };
}

export function genericResourceFailure(
  node: NodeLoad,
  wanted: readonly GenericDemand[],
): FilterFailure {
  const shortages = wanted
    .map(({ kind, count }) =>
      shortageOf(count, node.genericsLeft(kind), (amount) => `${amount} ${kind}`),
    )
    .filter((shortage) => shortage !== undefined);
  return {
    filter: "generic resources",
    reason: `lacks ${shortages.map(({ words }) => words).join(" and ")}`,
    shortfall: Math.max(...shortages.map(({ share }) => share)),
  };
}

interface Shortage {
  readonly words: string;
  readonly share: number;
}

function shortageOf(
  wanted: number,
  available: number,
  words: (amount: number) => string,
): Shortage | undefined {
  const amount = wanted - available;
  return amount <= 0 ? undefined : { words: words(amount), share: Math.min(1, amount / wanted) };
}

/** CPUs are shown to a thousandth. */
const CPU_STEP = 1_000;

function formatCpus(nanoCpus: number): string {
  const cpus = Math.ceil((nanoCpus / NANO_CPUS_PER_CPU) * CPU_STEP) / CPU_STEP;
  return `${cpus} ${cpus === 1 ? "CPU" : "CPUs"}`;
}

const TENTHS = 10;

/** Rounded up: this much more memory is enough. */
function formatBytes(bytes: number): string {
  const { size, unit } = inLargestUnit(bytes);
  return `${Math.ceil(size * TENTHS) / TENTHS} ${unit}`;
}
