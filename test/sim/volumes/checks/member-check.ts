/**
 * Each member has a volume of its own. A member that has lost it starts empty beside a kept copy if
 * another member has the data, and only then.
 */
import { allVolumes } from "../../../../manager/scheduling/volumes/core/lookup/read-volumes.js";
import type { Container, Copy } from "../facts.js";
import { type WorkloadName, workloadNameOf, workloadOf } from "../workloads.js";
import type { World } from "../world.js";
import { servicesThatWait } from "./deviations.js";

/** For an election, and for the nodes to connect afterwards. */
const WAIT_MS_MAX = 20_000;

export function checkMembers(world: World, name: WorkloadName): void {
  const { distributed, owner } = workloadOf(name);
  if (distributed === undefined || owner !== "slot") return;
  const isOwn = (container: Container): boolean => workloadNameOf(container.service) === name;
  const runningCopies = (): Copy[] =>
    world.hosts
      .flatMap((host) => host.running())
      .filter(isOwn)
      .flatMap(({ copies }) => copies);
  /** The copies on which the slots have started first. */
  const originals = new Map<string, Copy>();
  /** The roots of the contents that have had the data, or that a user has chosen. */
  const filled = new Set<string>();
  const fill = (copies: readonly Copy[]): void =>
    copies.forEach(({ content }) => filled.add(content.root));
  const isFilled = ({ content }: Copy): boolean => filled.has(content.root);

  world.events.on("createdByHand", (copy) => fill([copy]));
  world.events.on("ended", ({ volumes }, { result }) => {
    if (result === "completed" && volumes.includes(distributed)) fill(runningCopies());
  });
  world.events.on("started", (container) => {
    const { copies, service, slot } = container;
    const [copy] = copies;
    if (!isOwn(container) || copy === undefined) return;
    const users = world.host(copy.host).running(copy);
    if (users.some((other) => isOwn(other) && other.slot !== slot))
      world.report("no two members run on one volume", `${copy.name} on ${copy.host}`);
    if (!originals.has(slot)) {
      originals.set(slot, copy);
      fill(copies);
    }
    if (isFilled(copy) || copy.content.writes.length > 0) return;
    const [kept] = keptCopiesOf(world, `${service}.${slot}`).filter(isFilled);
    const hasSource = world.copies.some(
      (other) => other.labels["skep.slot"] !== `${service}.${slot}` && isFilled(other),
    );
    if (kept !== undefined && !hasSource)
      world.report("no member starts empty beside the last copy of the data", kept.name);
  });

  let heldSinceMs = Infinity;
  world.events.on("tick", () => {
    const running = runningCopies();
    if (running.some(isFilled)) fill(running);
    const source = running.find((copy) => [...originals.values()].includes(copy));
    const reason =
      source && isReachable(world, source)
        ? servicesThatWait(world).find(
            (text) => text.startsWith(name) && text.includes("kept copy"),
          )
        : undefined;
    heldSinceMs = reason === undefined ? Infinity : Math.min(heldSinceMs, world.cluster.nowMs);
    if (world.cluster.nowMs - heldSinceMs > WAIT_MS_MAX)
      world.report("a kept copy holds back no member that another can fill", reason ?? "");
  });
}

/** Those that the cluster had replaced by a copy which is lost now. */
function keptCopiesOf({ copies, view }: World, slot: string): Copy[] {
  const ids = allVolumes(view)
    .filter(({ slots }) => slots.includes(slot))
    .flatMap((volume) => volume.copies)
    .filter(({ name, nodeId }) => name.includes(".kept-") && view.node(nodeId) !== undefined)
    .map(({ id }) => id);
  return copies.filter(({ id }) => ids.includes(id));
}

/** A restored state cannot know which copy is current, and leaves that to the user. */
function isReachable(world: World, { host }: Copy): boolean {
  return world.view.cluster()?.epoch === 0 && world.host(host).connectedMs > 0;
}
