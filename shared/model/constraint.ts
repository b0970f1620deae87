/**
 * Placement constraints, such as `node.labels.zone == east`. The API validates them; the scheduler
 * matches nodes against them, and the orchestrator stops tasks whose node no longer matches.
 */
import ipaddr from "ipaddr.js";

import { InvalidArgumentError } from "../errors/cluster-error.js";
import { FLOATING_FORMAT } from "./floating-address.js";
import { canRunRouter, type Node, nodeHostname, nodeRole, readableFormat } from "./node.js";

export interface Constraint {
  /** Lower case except for label names: `node.hostname`, `node.labels.zone`. */
  readonly key: string;
  readonly operator: ConstraintOperator;
  readonly value: string;
}

export const CONSTRAINT_OPERATORS = ["==", "!="] as const;
export type ConstraintOperator = (typeof CONSTRAINT_OPERATORS)[number];

const KEY_PATTERN = /^[a-z_][a-z0-9\-_./]*$/i;
const VALUE_PATTERN = /^[a-z0-9:\-_\s.*()?+[\]\\^$|/,@]+$/i;
const NODE_LABELS = "node.labels.";
const ENGINE_LABELS = "engine.labels.";

/** @throws InvalidArgumentError with the expression and the reason */
export function parseConstraint(expression: string): Constraint {
  const [before = "", symbols = ""] = expression.split(/([=!<>~]+)/, 2);
  const operator = CONSTRAINT_OPERATORS.find((known) => known === symbols);
  if (operator === undefined) {
    throw new InvalidArgumentError(
      `constraint expected one operator from ==, != in "${expression}"`,
    );
  }
  const key = before.trim();
  const value = expression.slice(before.length + operator.length).trim();
  if (!KEY_PATTERN.test(key)) {
    throw new InvalidArgumentError(`key '${key}' is invalid in constraint "${expression}"`);
  }
  if (!VALUE_PATTERN.test(value)) {
    throw new InvalidArgumentError(`value '${value}' is invalid in constraint "${expression}"`);
  }
  return { key: foldKey(key), operator, value };
}

export function parseConstraints(expressions: readonly string[]): readonly Constraint[] {
  return expressions.map(parseConstraint);
}

/**
 * Keys are case-insensitive, but label names are not: `node.labels.Zone` is not `node.labels.zone`.
 */
function foldKey(key: string): string {
  const folded = key.toLowerCase();
  for (const prefix of [NODE_LABELS, ENGINE_LABELS]) {
    if (folded.startsWith(prefix)) return prefix + key.slice(prefix.length);
  }
  return folded;
}

export function matchesNode(constraints: readonly Constraint[], node: Node): boolean {
  return constraints.every((constraint) => {
    const equal = isEqual(constraint, node);
    return constraint.operator === "==" ? equal : !equal;
  });
}

/** An unknown key is never equal, as in Docker: `==` matches no node, `!=` matches all. */
function isEqual({ key, value }: Constraint, node: Node): boolean {
  switch (key) {
    case "node.ip":
      return inRange(node.status.address, value);
    case "node.platform.arch":
      return equalsIgnoringCase(constraintValue(key, node), canonicalArchitecture(value));
    default:
      return equalsIgnoringCase(constraintValue(key, node), value);
  }
}

/** The node's value for a constraint key; undefined if the key or label does not exist. */
export function constraintValue(key: string, node: Node): string | undefined {
  switch (key) {
    case "node.id":
      return node.id;
    case "node.hostname":
      return node.description === undefined ? undefined : nodeHostname(node);
    case "node.ip":
      return node.status.address;
    case "node.role":
      return nodeRole(node);
    case "node.router":
      return canRunRouter(node) ? "supported" : "unsupported";
    case "node.floating-address":
      return canRunRouter(node) && readableFormat(node) >= FLOATING_FORMAT
        ? "supported"
        : "unsupported";
    case "node.platform.os":
      return node.description?.Platform?.OS ?? "";
    case "node.platform.arch":
      return canonicalArchitecture(node.description?.Platform?.Architecture ?? "");
    default:
      return labelOf(key, node);
  }
}

function labelOf(key: string, node: Node): string | undefined {
  if (key.startsWith(NODE_LABELS)) return node.spec.Labels?.[key.slice(NODE_LABELS.length)];
  if (key.startsWith(ENGINE_LABELS)) {
    return node.description?.Engine?.Labels?.[key.slice(ENGINE_LABELS.length)];
  }
  return undefined;
}

/** Values are compared case-insensitively, as in Docker. */
function equalsIgnoringCase(actual: string | undefined, expected: string): boolean {
  return actual?.toLowerCase() === expected.toLowerCase();
}

/** The kernel and Docker use different names for some architectures. */
export function canonicalArchitecture(name: string): string {
  switch (name.toLowerCase()) {
    case "x86_64":
    case "x86-64":
      return "amd64";
    case "aarch64":
      return "arm64";
    default:
      return name.toLowerCase();
  }
}

/** `value` is an address or a range in CIDR notation. */
function inRange(address: string, value: string): boolean {
  if (!ipaddr.isValid(address)) return false;
  const own = ipaddr.process(address);
  if (ipaddr.isValid(value)) return own.toString() === ipaddr.process(value).toString();
  if (!ipaddr.isValidCIDR(value)) return false;
  const [network, bits] = ipaddr.parseCIDR(value);
  return own.kind() === network.kind() && own.match(network, bits);
}
