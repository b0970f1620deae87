import { expect, test } from "vitest";

import type { Network } from "../../../../shared/model/network.js";
import { versionOf } from "../../../../shared/model/node-networks.js";
import { sampleService, sampleTask } from "../../../../test/samples/objects.js";
import type { StoreView } from "../../../store/core/view.js";
import { routedTasks } from "./routed-tasks.js";
import { endpointsOfService } from "./service-endpoints.js";

const NETWORKS = ["front", "back"].map((id) => ({ id, spec: { Name: id } }) as Network);

/** Two replicas. @returns by network, the pools of the tasks with these revisions, and the number of backends */
function pools(
  revisions: readonly number[],
  state: { revision: number; canaryFrom?: number; rollbackOf?: number; share?: string },
) {
  const template = { Networks: NETWORKS.map(({ id }) => ({ Target: id })) };
  const { revision, service } = sampleService({ template, replicas: 2 });
  const Labels = {
    "skep.route": "a.test:80",
    ...(state.share && { "skep.canary.share": state.share }),
  };
  const addresses = NETWORKS.map(({ id }) => ({ networkId: id, addresses: ["10.0.0.5"] }));
  const tasks = revisions.map((number, at) => ({
    ...sampleTask({ slot: at + 1, node: "a", revision: number }),
    addresses,
  }));
  const view = {
    service: () => ({
      ...service,
      revision: state.revision,
      frame: { ...service.frame, Labels },
      update: state,
    }),
    revision: () => ({ ...revision, rollbackOf: state.rollbackOf }),
    revisions: () => [revision],
    node: () => undefined,
    network: (id: string) => NETWORKS.find((one) => one.id === id),
    task: (id: string) => tasks.find((one) => one.id === id),
    tasksOfService: () => tasks,
  } as unknown as StoreView;
  return [...endpointsOfService(view, service.id).networks.values()].map(
    ({ endpoints, services: [shown] = [] }) =>
      `${endpoints.map(({ routed }) => routed?.pool ?? "-").join(" ")} ${shown?.backends.length}`,
  );
}

test("canaries with a share are set apart, on the first network and from virtual IPs", () => {
  expect(pools([1, 1, 2], { revision: 2, canaryFrom: 2, share: "0" })).toEqual([
    "main main canary 2",
    "- - - 2",
  ]);
  expect(pools([1, 1, 2], { revision: 2, canaryFrom: 2 })).toEqual(["main main main 3", "- - - 3"]);
});

test("aborted canaries stay apart, and the tasks of an ordinary rollback do not", () => {
  expect(pools([1, 1, 2], { revision: 3, rollbackOf: 1 })[0]).toMatch(/^main main canary/);
  expect(pools([3, 2], { revision: 3, rollbackOf: 1 })[0]).toMatch(/^main main/);
});

test("revisions with the same containers are one version", () => {
  const Networks = [{ Target: "front" }];
  const { revision, service } = sampleService({ template: { Networks } });
  const revisions = [
    { ContainerSpec: { Image: "shop:1" } },
    { ContainerSpec: { Image: "shop:2" } },
    { ContainerSpec: { Image: "shop:1" } },
    { ContainerSpec: { Image: "shop:2" }, Placement: { Constraints: ["node.role==worker"] } },
  ].map((template, index) => ({
    ...revision,
    number: index + 1,
    template: { ...template, Networks },
  }));
  const view = {
    service: () => ({ ...service, frame: { Labels: { "skep.route": "a.test:80" } } }),
    revision: (_: string, number: number) => revisions[number - 1],
    revisions: () => revisions,
  } as unknown as StoreView;
  const routedOn = routedTasks(view, service.id, []);
  const routed = revisions.map(({ number }) =>
    routedOn(NETWORKS[0]!, sampleTask({ revision: number })),
  );
  expect(routed.map((task) => task && versionOf(task))).toEqual([1, 2, 1, 2]);
});
