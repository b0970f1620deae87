/** Parses `skepd --generic-resource`. */
import type { GenericResource } from "../../shared/docker-api/resources.js";
import { InvalidArgumentError } from "../../shared/errors/cluster-error.js";
import { genericResources, genericShares } from "../../shared/model/generic-resources.js";

const WHOLE_NUMBER = /^-?\d+$/;

/**
 * @param flags `gpu=UUID1` for a named resource, `ssd=4` for a count; separated by commas
 * @throws InvalidArgumentError with the message of Docker's engine where it has one
 */
export function parseGenericResources(flags: readonly string[]): GenericResource[] {
  const parsed = flags.flatMap((list) => list.split(",")).map(parseOne);
  for (const [i, resource] of parsed.entries()) expectConsistent(resource, parsed.slice(0, i));
  // The resources are sorted, so that equal resources give equal node descriptions.
  return genericResources(genericShares(parsed));
}

function parseOne(text: string): GenericResource {
  const [, kind = "", value = ""] = /^([^=]*)=(.*)$/.exec(text.trim()) ?? [];
  if (kind === "" || value === "" || /\s/.test(kind + value)) {
    throw new InvalidArgumentError(
      `invalid generic resource "${text}": expected KIND=NAME or KIND=NUMBER`,
    );
  }
  if (!WHOLE_NUMBER.test(value)) return { NamedResourceSpec: { Kind: kind, Value: value } };
  const count = Number(value);
  if (count < 0 || !Number.isSafeInteger(count)) {
    throw new InvalidArgumentError(
      `invalid generic resource "${text}": the number is out of range`,
    );
  }
  return { DiscreteResourceSpec: { Kind: kind, Value: count } };
}

function expectConsistent(resource: GenericResource, earlier: readonly GenericResource[]): void {
  const { NamedResourceSpec: named, DiscreteResourceSpec: discrete } = resource;
  const kind = named?.Kind ?? discrete?.Kind ?? "";
  for (const other of earlier) {
    if (discrete !== undefined && other.DiscreteResourceSpec?.Kind === kind) {
      throw new InvalidArgumentError(`generic resource "${kind}" has two counts`);
    }
    const known = other.NamedResourceSpec ?? other.DiscreteResourceSpec;
    if (known?.Kind === kind && (named === undefined) !== (other.NamedResourceSpec === undefined)) {
      throw new InvalidArgumentError(
        `mixed discrete and named resources in expression "${kind}": use either a count or names`,
      );
    }
    if (named !== undefined && other.NamedResourceSpec?.Kind === kind) {
      if (other.NamedResourceSpec.Value !== named.Value) continue;
      throw new InvalidArgumentError(
        `generic resource "${kind}=${named.Value ?? ""}" is listed twice`,
      );
    }
  }
}
