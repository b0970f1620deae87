/**
 * Specs in a form in which those with the same effect look the same. Clients differ in what they send
 * for an absent value: Docker's has `NoNewPrivileges: false` where Skep's has no `Privileges`.
 */
import { canonicalText } from "./stable-hash.js";

/** The entries of these maps count whatever their values. A test holds this list against the schema. */
export const MAP_FIELDS: ReadonlySet<string> = new Set([
  "DriverOpts",
  "Labels",
  "Options",
  "Sysctls",
]);

/** For these fields, zero or an empty object means something else than their absence. */
const PRESENCE_FIELDS: ReadonlySet<string> = new Set([
  ...["Init", "MemorySwappiness", "SwapBytes", "File", "Runtime"],
  ...["Global", "GlobalJob", "Replicated", "ReplicatedJob", "Replicas"],
]);

const UNORDERED_FIELDS: ReadonlySet<string> = new Set(["Configs", "Secrets", "Ulimits"]);

/** @param spec of a service, or a part of one, with all defaults */
export function comparableSpec(spec: unknown): unknown {
  if (Array.isArray(spec)) return spec.map(comparableSpec);
  if (typeof spec !== "object" || spec === null) return spec;
  const entries = Object.entries(spec).flatMap(([name, given]: [string, unknown]) => {
    const value = comparableField(name, given);
    const counts = value !== undefined && (PRESENCE_FIELDS.has(name) || !isZero(value));
    return counts ? [[name, value] as const] : [];
  });
  return Object.fromEntries(entries);
}

function comparableField(name: string, given: unknown): unknown {
  if (MAP_FIELDS.has(name)) return given;
  const value = comparableSpec(given);
  if (!UNORDERED_FIELDS.has(name) || !Array.isArray(value)) return value;
  return value.toSorted((a, b) => (canonicalText(a) < canonicalText(b) ? -1 : 1));
}

/** Whether Go's clients send this value for a field that is not set. */
export function isZero(value: unknown): boolean {
  if (typeof value === "object") return value === null || Object.keys(value).length === 0;
  return value === 0 || value === false || value === "";
}
