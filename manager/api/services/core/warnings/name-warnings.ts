/** Warns of names that may lead to another service than their user expects, such as `db` on a network that stacks share. */
import { isOwnNetwork } from "../../../../../shared/model/lookup-order.js";
import { networkName } from "../../../../../shared/model/network.js";
import { nodeHostname } from "../../../../../shared/model/node.js";
import { WARNINGS_MAX } from "../../../../../shared/settings/core/check-labels.js";
import type { StoreView } from "../../../../store/core/view.js";
import { contestedLookups, type NameLookup, type NameRecord } from "./name-lookups.js";

/** A warning lists only a few names, because each of a hundred stacks can have a `web` on the network of one proxy. */
const NAMES_SHOWN = 5;

/**
 * If the stack of a client has a service with the name, each change warns. Otherwise the client may
 * never use the name, so only the change that makes it ambiguous warns.
 *
 * @param view the state after the change of these services
 * @param before the result of `contestedLookups` before the change
 */
export function nameWarnings(
  view: StoreView,
  serviceNames: readonly string[],
  before: readonly NameLookup[],
): string[] {
  const known = new Set(before.filter(isAmbiguous).map(keyOf));
  const lookups = contestedLookups(view, serviceNames);
  const ambiguous = lookups
    .filter(isAmbiguous)
    .filter((lookup) => isNameOfOwnStack(lookup) || !known.has(keyOf(lookup)));
  const ordered = lookups.filter((lookup) => !isAmbiguous(lookup) && dependsOnOrder(lookup));
  const warnings = [...sentences(ambiguous, describeAmbiguity), ...upgradeWarnings(view, ordered)];
  const more = warnings.length - WARNINGS_MAX;
  if (more <= 0) return warnings;
  return [...warnings.slice(0, WARNINGS_MAX), `More names are ambiguous: ${more}.`];
}

function isAmbiguous(lookup: NameLookup): boolean {
  // Services of one stack share an alias on purpose.
  const stacks = new Set(lookup.answer.map(({ service }) => service.stack));
  return stacks.size > 1 || lookup.shadowed.some((record) => mayBeMeant(record, lookup));
}

/** Whether the client may expect this record in place of the answer. */
function mayBeMeant(shadowed: NameRecord, lookup: NameLookup): boolean {
  if (isOfOwnStack(shadowed, lookup)) return true;
  const isOnOwnNetwork = ({ network }: NameRecord): boolean =>
    isOwnNetwork(network.spec, lookup.client.stack);
  const isExpected = (answer: NameRecord): boolean =>
    isOfOwnStack(answer, lookup) ||
    answer.service.name.toLowerCase() === lookup.name ||
    (isOnOwnNetwork(answer) && !isOnOwnNetwork(shadowed));
  return !lookup.answer.every(isExpected);
}

function isOfOwnStack({ service }: NameRecord, { client }: NameLookup): boolean {
  return client.stack !== undefined && service.stack === client.stack;
}

/** Whether another service of the client's stack has the name. The client itself does not count, because few services look up their own name. */
function isNameOfOwnStack(lookup: NameLookup): boolean {
  return [...lookup.answer, ...lookup.shadowed].some(
    (record) => isOfOwnStack(record, lookup) && record.service.name !== lookup.client.name,
  );
}

function dependsOnOrder(lookup: NameLookup): boolean {
  const isOnOtherNetwork = ({ network }: NameRecord): boolean =>
    network !== lookup.answer[0]?.network;
  return isNameOfOwnStack(lookup) && lookup.shadowed.some(isOnOtherNetwork);
}

function upgradeWarnings(view: StoreView, ordered: readonly NameLookup[]): string[] {
  if (ordered.length === 0) return [];
  const hosts = view
    .nodes()
    .filter(({ description }) => description?.Network && description.Network.LookupOrder !== true)
    .map(nodeHostname);
  return hosts.length === 0 ? [] : sentences(ordered, (lookup) => describeOrder(lookup, hosts));
}

function keyOf({ answer, client, name, shadowed }: NameLookup): string {
  return JSON.stringify([client.name, name, servicesOf(answer), servicesOf(shadowed)]);
}

/** Clients with the same problem share a sentence. */
function sentences(
  lookups: readonly NameLookup[],
  describe: (lookup: NameLookup) => string,
): string[] {
  const clients = new Map<string, string[]>();
  for (const lookup of lookups) {
    const text = describe(lookup);
    clients.getOrInsert(text, []).push(lookup.client.name);
  }
  return [...clients].map(([text, names]) => `${inWords(names)}: ${text}`).sort();
}

function describeAmbiguity(lookup: NameLookup): string {
  const { answer, name, shadowed } = lookup;
  const all = [...answer, ...shadowed];
  const own = all.filter((record) => isOfOwnStack(record, lookup));
  const [example = ""] = servicesOf(own.length > 0 ? own : all).filter((full) => full !== name);
  const others = shadowed.length > 0 ? `, and not to ${located(shadowed)}` : "";
  const remedy = `Use a full name such as ${example}, or connect the client and the service by a network on which no other service has this name.`;
  return `the name ${name} is ambiguous: it leads to ${located(answer)}${others}. ${remedy}`;
}

function describeOrder({ answer, name, shadowed }: NameLookup, hosts: readonly string[]): string {
  return `on ${inWords(hosts)}, the name ${name} may lead to ${inWords(servicesOf(shadowed))} instead of ${inWords(servicesOf(answer))}. Upgrade Skep there, or use the full name.`;
}

function located(records: readonly NameRecord[]): string {
  const networks = [...new Set(records.map(({ network }) => networkName(network.spec)))];
  const noun = networks.length === 1 ? "network" : "networks";
  return `${inWords(servicesOf(records))} on the ${noun} ${inWords(networks)}`;
}

function servicesOf(records: readonly NameRecord[]): string[] {
  return [...new Set(records.map(({ service }) => service.name))].sort();
}

/** Joins names as in `a, b and c`. */
function inWords(names: readonly string[]): string {
  const words = names.toSorted().slice(0, NAMES_SHOWN);
  if (names.length > NAMES_SHOWN) words.push(`${names.length - NAMES_SHOWN} more`);
  return words.join(", ").replace(/, ([^,]*)$/, " and $1");
}
