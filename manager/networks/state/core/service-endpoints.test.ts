import { expect, test } from "vitest";

import type { NetworkId } from "../../../../shared/model/ids.js";
import { SHUTS_DOWN } from "../../../../shared/model/node.js";
import type { Task } from "../../../../shared/model/task.js";
import { sampleNode, sampleService, sampleTask } from "../../../../test/samples/objects.js";
import type { StoreView } from "../../../store/core/view.js";
import { endpointsOfService } from "./service-endpoints.js";

const N1 = "n1" as NetworkId;

/** The endpoint of a running task whose container has this `--hostname`. */
function endpointWith(
  hostname: string | undefined,
  status: Partial<Task["status"]> = {},
  node = sampleNode({ id: "host-a" }),
) {
  const template = hostname === undefined ? {} : { ContainerSpec: { Hostname: hostname } };
  const { service, revision } = sampleService({ template });
  const containerId = "0db39612f6a066498f51bfb3ef84ab08";
  const sample = sampleTask({ id: "t1", slot: 2, node: "host-a" });
  const task: Task = {
    ...sample,
    status: { ...sample.status, ...status, container: { containerId, pid: 7 } },
    addresses: [{ networkId: N1, addresses: ["10.0.0.5"] }],
  };
  const view = {
    service: () => service,
    revision: () => revision,
    node: () => node,
    network: () => ({ id: N1, spec: { Name: "app" } }),
    tasksOfService: () => [task],
  } as unknown as StoreView;
  return endpointsOfService(view, service.id).networks.get(N1)!.endpoints[0]!;
}

function namesWith(hostname: string | undefined, status: Partial<Task["status"]> = {}) {
  return endpointWith(hostname, status).names;
}

test.each([
  ["heartbeat failure", undefined],
  [SHUTS_DOWN, true],
])(
  "the endpoint on a node that is down with '%s' says whether it may still run",
  (message, flag) => {
    const host = sampleNode({ id: "host-a", state: "down" });
    const { node, shutsDown } = endpointWith(
      "db",
      {},
      { ...host, status: { ...host.status, message } },
    );
    expect([node, shutsDown]).toEqual(["down", flag]);
  },
);

test.each([
  [undefined, []],
  ["db", ["db"]],
  ["{{.Service.Name}}-{{.Task.Slot}}", ["web-2"]],
  ["{{.Node.Hostname}}-{{.Node.Platform.OS}}", ["host-a-linux"]],
  ["{{.Task.Colour}}", []],
])("a task with the host name %s has the names %j besides its own", (hostname, added) => {
  expect(namesWith(hostname)).toEqual(["web.2.t1", "0db39612f6a0", ...added]);
});

test.each(["starting", "running"] as const)(
  "a %s task that is not ready keeps its names",
  (state) => {
    const notReady = { reason: "command", isOverdue: false } as const;
    expect(namesWith("db", { state, notReady })).toEqual(["web.2.t1", "0db39612f6a0", "db"]);
  },
);

test.each([
  ["running", ["silent", "serving", "serving"]],
  ["starting", ["serving", "silent", "serving"]],
] as const)(
  "an old task gets connections only while its successor is not running: %s",
  (state, states) => {
    const { service, revision } = sampleService();
    const taskOf = (id: string, slot: number): Task => ({
      ...sampleTask({ id, slot, node: "host-a" }),
      addresses: [{ networkId: N1, addresses: ["10.0.0.5"] }],
    });
    const next = taskOf("t2", 1);
    const view = {
      service: () => service,
      revision: () => revision,
      node: () => sampleNode({ id: "host-a" }),
      network: () => ({ id: N1, spec: { Name: "app" } }),
      tasksOfService: () => [
        taskOf("t1", 1),
        { ...next, revision: 2, status: { ...next.status, state } },
        taskOf("t3", 2),
      ],
    } as unknown as StoreView;
    const { endpoints = [] } = endpointsOfService(view, service.id).networks.get(N1) ?? {};
    expect(endpoints.map((endpoint) => endpoint.state)).toEqual(states);
  },
);

/** The ports in the mesh, of a service that was allocated 80 and 5432. */
function portsWith(specified: readonly number[], label?: string): string[] {
  const ports = (numbers: readonly number[]) =>
    numbers.map((PublishedPort) => ({ PublishedPort, TargetPort: 80 }));
  const { service, revision } = sampleService();
  const frame = {
    Labels: label === undefined ? {} : { "skep.publish.address": label },
    EndpointSpec: { Ports: ports(specified) },
  };
  const view = {
    service: () => ({ ...service, frame, endpoint: { ports: ports([80, 5432]), virtualIps: [] } }),
    revision: () => revision,
    tasksOfService: () => [],
  } as unknown as StoreView;
  return endpointsOfService(view, service.id).ports.map(
    ({ hostAddresses = ["*"], publishedPort }) => `${hostAddresses.join()}:${publishedPort}`,
  );
}

test("a port that an update has removed is closed before its number is released", () => {
  expect(portsWith([80, 5432], "127.0.0.1:5432")).toEqual(["*:80", "127.0.0.1:5432"]);
  expect(portsWith([80])).toEqual(["*:80"]);
});

test.each(["localhost:80", "127.0.0.1:81"])(
  "the entry %s, which an earlier release has stored unchecked, opens no other port",
  (entry) => {
    expect(portsWith([80, 5432], `${entry},127.0.0.1:5432`)).toEqual(["*:80", "127.0.0.1:5432"]);
  },
);
