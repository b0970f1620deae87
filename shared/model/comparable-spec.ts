/**
 * Specs in a form in which those with the same effect look the same. Clients differ in what they send
 * for an absent value: Docker's has `NoNewPrivileges: false` where Skep's has no `Privileges`.
 */
import { compareText } from "../core/compare-text.js";
import type { Ulimit } from "../docker-api/container-spec.js";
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
  "Init",
  "MemorySwappiness",
  "SwapBytes",
  "File",
  "Runtime",
  "Global",
  "GlobalJob",
  "Replicated",
  "ReplicatedJob",
  "Replicas",
]);

/** The order of these lists has no meaning. Clients make some from mappings, each in its own order. */
const SET_FIELDS: ReadonlySet<string> = new Set([
  "Aliases",
  "CapabilityAdd",
  "CapabilityDrop",
  "Configs",
  "Constraints",
  "GenericResources",
  "Groups",
  "Mounts",
  "Platforms",
  "Ports",
  "Secrets",
  "hostPorts",
  "HostAddresses",
]);

/** In these lists, only the order of the entries with the same name counts: one takes precedence. */
const ENTRY_NAMES = new Map<string, (entry: unknown) => string | undefined>([
  ["Env", (entry) => String(entry).split("=")[0]],
  ["Hosts", (entry) => String(entry).split(" ")[1]?.toLowerCase()],
  ["Ulimits", (entry) => (entry as Ulimit).Name],
]);

/**
 * Drops the fields that have no effect, and sorts the lists whose order has no meaning.
 * @param spec is the spec of a service, or a part of it, with all defaults
 */
export function comparableSpec(spec: unknown): unknown {
  if (Array.isArray(spec)) return spec.map(comparableSpec);
  if (typeof spec !== "object" || spec === null) return spec;
  const entries = Object.entries(spec)
    .map(([name, given]: [string, unknown]) => [name, comparableField(name, given)] as const)
    .filter(
      ([name, value]) => value !== undefined && (PRESENCE_FIELDS.has(name) || !isZero(value)),
    );
  return Object.fromEntries(entries);
}

function comparableField(name: string, given: unknown): unknown {
  if (MAP_FIELDS.has(name)) return given;
  const value = comparableSpec(given);
  const keyOf = SET_FIELDS.has(name) ? canonicalText : ENTRY_NAMES.get(name);
  if (keyOf === undefined || !Array.isArray(value)) return value;
  return (name === "Hosts" ? value.flatMap(oneLinePerName) : value)
    .map((entry: unknown) => ({ entry, key: keyOf(entry) ?? "" }))
    .sort((a, b) => compareText(a.key, b.key))
    .map(({ entry }) => entry);
}

/** @param line is a line of `/etc/hosts`: an address and its names */
function oneLinePerName(line: string): string[] {
  const [address = "", ...names] = line.trim().split(/\s+/);
  return names.length === 0 ? [line] : names.map((name) => `${address} ${name}`);
}

/** Whether Go's clients send this value for a field that is not set. */
export function isZero(value: unknown): boolean {
  if (typeof value === "object") return value === null || Object.keys(value).length === 0;
  return value === 0 || value === false || value === "";
}
