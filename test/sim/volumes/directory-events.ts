/** What a user does to the services that have directories of their hosts. */
import { pick } from "../pick.js";
import type { EventContext, Events } from "./random-events.js";
import { type Workload, WORKLOADS } from "./workloads.js";

/** A removed service has no tasks left after this time, unless its host is away. */
const STOP_MS = 4_000;

export const DIRECTORY_REQUESTS: Events = {
  async relocate(context) {
    const { random, user, world } = context;
    const { services } = pickWorkload(context);
    const names = services.map(({ Name }) => Name!);
    await user.relocate(names, pick(random, world.hosts));
  },
  async "scale to 0 and back"(context) {
    const [{ Mode, Name = "" } = {}] = pickWorkload(context).services;
    await context.user.scale(Name, 0);
    await context.world.advance(STOP_MS);
    await context.user.scale(Name, Mode?.Replicated?.Replicas ?? 1);
  },
};

function pickWorkload({ random, world }: EventContext): Workload {
  const deployed = Object.entries(WORKLOADS).filter(([name]) => world.view.serviceByName(name));
  return pick(random, deployed)[1];
}
