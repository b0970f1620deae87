import { describe, expect, test } from "vitest";

import { World } from "../../../../../test/scenarios/world.js";
import { countTasks } from "../../../../orchestration/orchestrator/core/count-tasks.js";
import { serializeServices } from "./serialize-services.js";
import { showService } from "./show-service.js";

/** The services serialized one by one. */
function shown({ view }: World): unknown {
  return JSON.parse(
    JSON.stringify(
      view.services().map((service) => ({
        ...showService(view, service),
        ServiceStatus: countTasks(view, service),
      })),
    ),
  );
}

function listed({ view }: World): unknown {
  return JSON.parse(serializeServices(view, view.services(), (one) => countTasks(view, one)));
}

describe("a serialized list of services", () => {
  test("equals the services serialized one by one, after every kind of change", async () => {
    const world = await World.start("service text");
    await world.createService({ Name: "web", Mode: { Replicated: { Replicas: 2 } } });
    await world.createService({ Name: "job", Mode: { ReplicatedJob: {} } });
    expect(listed(world)).toEqual(shown(world));
    await world.wait(1_000);
    expect(listed(world)).toEqual(shown(world));
    await world.updateService("web", (spec) => ({ ...spec, Labels: { a: "b" } }));
    expect(listed(world)).toEqual(shown(world));
    await world.updateService("web", (spec) => ({
      ...spec,
      TaskTemplate: { ...spec.TaskTemplate, ContainerSpec: { Image: "other" } },
    }));
    expect(listed(world)).toEqual(shown(world));
    await world.wait(30_000);
    expect(listed(world)).toEqual(shown(world));
    await world.rollBack("web");
    expect(listed(world)).toEqual(shown(world));
    await world.stop();
  });

  test("may be empty, and has no status unless requested", async () => {
    const world = await World.start("service text");
    expect(serializeServices(world.view, [])).toBe("[]");
    await world.createService({ Name: "web" });
    const [web] = JSON.parse(serializeServices(world.view, world.view.services())) as object[];
    expect(web).toMatchObject({ Spec: { Name: "web" } });
    expect(web).not.toHaveProperty("ServiceStatus");
    await world.stop();
  });
});
