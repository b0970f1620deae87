/** Waits until a change of the floating addresses has reached the hosts. */
import { MINUTE_MS, SECOND_MS } from "../../shared/core/time.js";
import type { FloatingAddressStatus } from "../../shared/docker-api/routes.js";
import { canonicalAddress, rangeOfAddress } from "../../shared/model/ip-address.js";
import { printable } from "../../shared/printable-text.js";
import { type CommandContext, printLine } from "../context.js";
import { PartialFailureError } from "../errors.js";
import { Poller } from "../output/progress/poller.js";
import { floatingProblems, listRoutes } from "./routes.js";

/** This is enough time for the hosts to pull the image. */
const WAIT_MS = 2 * MINUTE_MS;
/**
 * The state must last this long. Within this time, a host that receives no advertisements also
 * takes the address and reports it.
 */
const STEADY_MS = 6 * SECOND_MS;

interface Observation {
  readonly addresses: readonly FloatingAddressStatus[];
  /** A line for each removed address that a host still has. */
  readonly left: readonly string[];
  /** A line for each removed address that a host may still have, but that host is down. */
  readonly unconfirmed: readonly string[];
}

/** @throws PartialFailureError unless each address has one holder or is unused, and the removed ones have none */
export async function waitForFloatingAddresses(
  context: CommandContext,
  removed: readonly string[],
): Promise<void> {
  const { addresses, left, unconfirmed } = await settled(context, removed);
  const failed = addresses.filter(isUnavailable);
  if (failed.length > 0 || left.length > 0)
    throw new PartialFailureError([...floatingProblems(failed), ...left]);
  for (const { Address, Holders } of addresses) {
    const [holder] = Holders;
    const where = holder ? `is on ${printable(holder.Hostname)}` : "waits for the first route";
    printLine(context.stdout, `The floating IP address ${Address} ${where}.`);
  }
  const ready = addresses.filter(({ State }) => State === "ready");
  for (const warning of [...floatingProblems(ready), ...unconfirmed])
    printLine(context.stderr, `WARNING: ${warning}`);
}

export function isUnavailable({ State }: FloatingAddressStatus): boolean {
  return State === "failing" || State === "pending";
}

async function settled(context: CommandContext, removed: readonly string[]): Promise<Observation> {
  const { clock } = context;
  const poller = new Poller(context);
  const deadlineMs = clock.nowMs() + WAIT_MS;
  let last = { states: "", sinceMs: 0 };
  for (;;) {
    await poller.wait();
    const now = await observe(context, removed);
    const states = now.addresses.map(({ State }) => State);
    if (states.join() !== last.states) last = { states: states.join(), sinceMs: clock.nowMs() };
    const isSteady = !states.includes("pending") && clock.nowMs() - last.sinceMs >= STEADY_MS;
    if (now.left.length === 0 && (isSteady || states.every((state) => state === "unused")))
      return now;
    if (clock.nowMs() >= deadlineMs) return now;
    poller.backOff();
  }
}

async function observe(
  { client }: CommandContext,
  removed: readonly string[],
): Promise<Observation> {
  const { FloatingAddresses: addresses = [] } = await listRoutes(client);
  const nodes = removed.length === 0 ? [] : await client.request("GET /nodes");
  const left: string[] = [];
  const unconfirmed: string[] = [];
  for (const { Description, Status } of nodes)
    for (const address of removed) {
      const assigned = rangeOfAddress(canonicalAddress(address));
      if (!Description.Network?.Addresses?.some(({ Addr }) => Addr === assigned)) continue;
      const host = printable(Description.Hostname ?? "");
      if (Status.State === "ready") left.push(`${host} still has the address ${address}`);
      else
        unconfirmed.push(`${host} is down, and may have the address ${address} until it returns`);
    }
  return { addresses, left, unconfirmed };
}
