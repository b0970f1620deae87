import { expect, test } from "vitest";

import type { Mount } from "../docker-api/mount.js";
import type { ServiceSpec } from "../docker-api/service-spec.js";
import { DEFAULT_ORDER_LABEL, withDefaultOrder } from "./default-order.js";

const mounting = (mount: Mount): ServiceSpec => ({
  TaskTemplate: { ContainerSpec: { Mounts: [mount] } },
});
const BOTH = "start-first start-first update,rollback";

test.each<[string, ServiceSpec, string]>([
  ["no settings", {}, BOTH],
  ["other settings of updates", { UpdateConfig: { Parallelism: 2 } }, BOTH],
  ["start-first", { UpdateConfig: { Order: "start-first" } }, "start-first start-first rollback"],
  ["stop-first", { UpdateConfig: { Order: "stop-first" } }, "stop-first"],
  [
    "an order of rollbacks",
    { RollbackConfig: { Order: "stop-first" } },
    "start-first stop-first update",
  ],
  ["only a redirect", { Labels: { "skep.route": "a.test,redirect=https://b.test" } }, ""],
  ["the mode of a job", { Mode: { ReplicatedJob: {} } }, ""],
  ["a volume", mounting({ Type: "volume", Source: "data" }), ""],
  ["a folder of the host", mounting({ Type: "bind", Source: "/srv/data" }), ""],
  ["/etc/pihole", mounting({ Type: "bind", Source: "/etc/pihole" }), ""],
  ["/run/media/disk", mounting({ Type: "bind", Source: "/run/media/disk" }), ""],
  ["/var/run/app", mounting({ Type: "bind", Source: "/var/run/app" }), ""],
  ["/dev/shm/app", mounting({ Type: "bind", Source: "/dev/shm/app" }), ""],
  ["/dev/sdb", mounting({ Type: "bind", Source: "/dev/sdb" }), ""],
  ["/etc/localtime", mounting({ Type: "bind", Source: "/etc/localtime" }), BOTH],
  ["/var/run/docker.sock", mounting({ Type: "bind", Source: "/var/run/docker.sock" }), BOTH],
  ["/sys/fs/cgroup", mounting({ Type: "bind", Source: "/sys/fs/cgroup" }), BOTH],
  ["a read-only volume", mounting({ Type: "volume", Source: "data", ReadOnly: true }), BOTH],
  ["an anonymous volume", mounting({ Type: "volume" }), BOTH],
])("the orders of a routed service with %s", (_name, given, expected) => {
  const { Labels, RollbackConfig, UpdateConfig } = withDefaultOrder({
    Labels: { "skep.route": "shop.test:80" },
    ...given,
  });
  expect(
    [UpdateConfig?.Order, RollbackConfig?.Order, Labels?.[DEFAULT_ORDER_LABEL]].join(" ").trim(),
  ).toBe(expected);
});
