/**
 * Parsers for values of container flags: ulimits, capabilities, generic resources, credential
 * specs.
 */
import type { CredentialSpec, Ulimit } from "../../shared/docker-api/container-spec.js";
import type { GenericResource } from "../../shared/docker-api/resources.js";
import type { PlacementPreference } from "../../shared/docker-api/task-spec.js";
import { BadValueError } from "../errors.js";
import { parseDecimal } from "./numbers.js";
import { cut } from "./parse-line.js";

const ULIMITS = new Set(
  "core cpu data fsize locks memlock msgqueue nice nofile nproc rss rtprio rttime sigpending stack".split(
    " ",
  ),
);
const UNLIMITED = -1;

/** Parses `nofile=1024:2048`, or `nofile=1024` for both limits. @throws BadValueError */
export function parseUlimit(input: string): Required<Ulimit> {
  const [name, limits] = cut(input, "=");
  if (limits === undefined) throw new BadValueError(`invalid ulimit argument: ${input}`);
  if (!ULIMITS.has(name)) throw new BadValueError(`invalid ulimit type: ${name}`);
  const [softText, hardText = softText] = cut(limits, ":");
  const soft = parseDecimal(softText);
  const hard = parseDecimal(hardText);
  if (soft === undefined || hard === undefined) {
    throw new BadValueError(`invalid limit ${limits} (must be soft[:hard], whole numbers)`);
  }
  if (hard !== UNLIMITED && (soft === UNLIMITED || soft > hard)) {
    throw new BadValueError(
      `ulimit soft limit must be less than or equal to hard limit: ${soft} > ${hard}`,
    );
  }
  return { Name: name, Soft: soft, Hard: hard };
}

/** Parses a value such as `gpu=2`. @throws BadValueError */
export function parseGenericResource(input: string): GenericResource {
  const [kind, value] = cut(input, "=");
  if (value === undefined) {
    throw new BadValueError(`invalid generic-resource format \`${input}\` expected \`name=value\``);
  }
  const amount = parseDecimal(value.trim());
  if (amount === undefined || amount < 0) {
    throw new BadValueError(
      `\`${input}\` must have a numeric value: services reserve generic resources by count`,
    );
  }
  return { DiscreteResourceSpec: { Kind: kind.trim(), Value: amount } };
}

/** Parses a value such as `spread=node.labels.rack`. @throws BadValueError */
export function parsePlacementPreference(input: string): PlacementPreference {
  const [strategy, descriptor] = cut(input, "=");
  if (descriptor === undefined || strategy === "") {
    throw new BadValueError('placement preference must be of the format "<strategy>=<arg>"');
  }
  if (strategy !== "spread") {
    throw new BadValueError(
      `unsupported placement preference ${strategy} (only spread is supported)`,
    );
  }
  return { Spread: { SpreadDescriptor: descriptor } };
}

/**
 * `config://id`, `file://path`, `registry://key`; an empty value removes the credential spec.
 * @throws BadValueError
 */
export function parseCredentialSpec(input: string): CredentialSpec {
  if (input === "") return {};
  const [scheme, value] = cut(input, "://");
  if (value !== undefined && scheme === "config") return { Config: value };
  if (value !== undefined && scheme === "file") return { File: value };
  if (value !== undefined && scheme === "registry") return { Registry: value };
  throw new BadValueError(
    'invalid credential spec: value must be prefixed with "config://", "file://", or "registry://"',
  );
}

/** `net_admin` → `CAP_NET_ADMIN`; `ALL` and `RESET` are unchanged. */
export function normalizeCapability(input: string): string {
  const name = input.trim().toUpperCase();
  return name === "ALL" || name === "RESET" || name.startsWith("CAP_") ? name : `CAP_${name}`;
}

/** @throws BadValueError */
export function parseDnsSearch(input: string): string {
  const domain = input.replace(/^ +|(?<! ) +$/g, "");
  const valid = domain === "." || (/[a-z]/i.test(domain) && /^[\w.-]{1,254}$/.test(domain));
  if (!valid) throw new BadValueError(`${input} is not a valid domain`);
  return domain;
}

/**
 * Reads the Linux capabilities that a user adds or drops.
 * Adding wins over dropping, and `ALL` replaces all other names. Each list is sorted and has no duplicates.
 */
export function capabilities(
  added: readonly string[],
  dropped: readonly string[],
): { add: string[]; drop: string[] } {
  const add = capabilityList(added);
  const drop = capabilityList(dropped).filter((capability) => !add.includes(capability));
  return { add, drop };
}

function capabilityList(input: readonly string[]): string[] {
  const names = new Set(input.map(normalizeCapability));
  // `RESET` has no meaning for a new service.
  names.delete("RESET");
  return names.has("ALL") ? ["ALL"] : [...names].sort();
}
