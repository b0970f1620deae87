/** Any input is accepted or rejected with a `ClusterError`; validation never crashes. */
import * as fc from "fast-check";
import { expect, test } from "vitest";

import { FEATURES } from "../../../../../node/features.js";
import { completeServiceSpec } from "../../../../../shared/docker-api/defaults.js";
import { ServiceSpec } from "../../../../../shared/docker-api/service-spec.js";
import { checkShape } from "../../../../../shared/docker-api/validate.js";
import { ClusterError } from "../../../../../shared/errors/cluster-error.js";
import { splitSpec } from "../service-changes.js";
import { checkService } from "./check-service.js";

const GOOD = {
  Name: "web",
  Labels: { a: "b" },
  TaskTemplate: {
    ContainerSpec: {
      Image: "skep/busybox:1",
      Env: ["A=1", "A=2", "B", 'C={{if eq .Task.Slot "1"}}a{{else}}{{.Node.Platform}}{{end}}'],
      Hostname: "{{.Service.Name}}-{{.Task.Slot}}",
      Mounts: [{ Type: "volume", Source: "v", Target: "/data" }],
      Healthcheck: { Test: ["CMD", "true"], Interval: 1e9, Retries: 3 },
      StopGracePeriod: 1e9,
    },
    Resources: { Limits: { NanoCPUs: 5e8, MemoryBytes: 2 ** 26 }, Reservations: {} },
    RestartPolicy: { Condition: "any", Delay: 1e9, MaxAttempts: 3, Window: 1e9 },
    Placement: {
      Constraints: ["node.role==worker", "node.labels.zone != east"],
      Preferences: [{ Spread: { SpreadDescriptor: "node.labels.zone" } }],
      MaxReplicas: 2,
    },
    Networks: [{ Target: "host" }],
  },
  Mode: { Replicated: { Replicas: 3 } },
  UpdateConfig: { Parallelism: 2, MaxFailureRatio: 0.5, Order: "start-first" },
  EndpointSpec: {
    Mode: "vip",
    Ports: [
      { TargetPort: 80, PublishedPort: 8080 },
      { TargetPort: 80, PublishedPort: 8080, Protocol: "udp" },
      { TargetPort: 81, PublishMode: "host" },
      { TargetPort: 82, PublishMode: "host" },
    ],
  },
};

function accept(sent: unknown): unknown {
  const check = checkShape(ServiceSpec, sent);
  if (!check.ok) return check.message;
  const spec = completeServiceSpec(check.value);
  checkService(spec, FEATURES);
  return splitSpec(spec);
}

test("accepts a service with many fields", () => {
  expect(accept(GOOD)).toMatchObject({
    frame: { Name: "web" },
    template: { Runtime: "container" },
  });
});

/** The paths of all nested values. */
function pathsIn(value: unknown, path: readonly string[] = []): (readonly string[])[] {
  if (typeof value !== "object" || value === null) return [path];
  const inside = Object.entries(value).flatMap(([key, inner]) => pathsIn(inner, [...path, key]));
  return [path, ...inside];
}

function replaced(value: unknown, [key, ...rest]: readonly string[], by: unknown): unknown {
  if (key === undefined) return by;
  if (Array.isArray(value)) {
    return value.map((item, i): unknown => (String(i) === key ? replaced(item, rest, by) : item));
  }
  const held = value as Record<string, unknown>;
  return { ...held, [key]: replaced(held[key], rest, by) };
}

test("accepts or rejects any value at any path", async () => {
  const strange = fc.oneof(
    fc.jsonValue({ maxDepth: 3 }),
    fc.constantFrom(
      null,
      "",
      -1,
      0,
      0.5,
      2 ** 53,
      2 ** 63,
      1e308,
      [],
      {},
      [null],
      "\0",
      "a\nb",
      "__proto__",
    ),
  );
  await fc.assert(
    fc.property(fc.constantFrom(...pathsIn(GOOD)), strange, (path, by) => {
      try {
        accept(replaced(GOOD, path, by));
      } catch (error) {
        expect(error).toBeInstanceOf(ClusterError);
      }
    }),
    { numRuns: 2_000 },
  );
});
