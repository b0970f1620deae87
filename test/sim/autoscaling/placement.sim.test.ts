import { expect, test } from "vitest";

import { MINUTE_MS } from "../../../shared/core/time.js";
import { Site } from "./site.js";

test.each(["spread", "binpack"] as const)(
  "with %s, new replicas avoid the hosts whose CPUs are full",
  async (PlacementStrategy) => {
    await using site = await Site.start({ target: "requests" });
    await site.run(2, MINUTE_MS);
    const { world } = site;
    const { spec } = world.view.cluster()!;
    const Orchestration = { ...spec.Orchestration, PlacementStrategy };
    await world.change({ kind: "update-cluster", spec: { ...spec, Orchestration } });
    const first = world.view.tasksOfService(site.service.id);
    const full = first.map(({ nodeId }) => nodeId!);
    for (const host of full) site.load.fullHosts.add(host);
    await site.run(10, MINUTE_MS);
    expect(site.ready).toBe(10);
    const onFull = world.view
      .tasksOfService(site.service.id)
      .filter(({ nodeId }) => full.includes(nodeId!));
    expect(onFull).toHaveLength(first.length);
  },
);
