import { expect, test } from "vitest";

import { FEATURES } from "../../../../../node/features.js";
import type { ServiceSpec } from "../../../../../shared/docker-api/service-spec.js";
import { checkService } from "./check-service.js";

const ROUTED = { "skep.canary": "1", "skep.route": "shop.test:80" };
const VOLUME: ServiceSpec = {
  TaskTemplate: {
    ContainerSpec: { Image: "a", Mounts: [{ Type: "volume", Source: "data", Target: "/d" }] },
  },
};

function check(Labels: Record<string, string>, rest: ServiceSpec = {}): () => void {
  return () =>
    checkService(
      {
        Name: "a",
        TaskTemplate: { ContainerSpec: { Image: "a" } },
        Mode: { Replicated: {} },
        Labels,
        ...rest,
      },
      FEATURES,
    );
}

test.each([
  ...["", "-1", "1.5", "two", "1\n"].map((value) => ["skep.canary", value, "a number of tasks"]),
  ...["", "101", "-1", "0.001"].map((value) => ["skep.canary.share", value, "a percentage"]),
  ["skep.canary.max-errors", "many", "a percentage"],
  ...["A", "A=", 'A="b"', "A={b}", "{A}=b", "A=*", "A=b\n", "A=b\nC=d", "A=b c"].map((value) => [
    "skep.canary.header",
    value,
    "NAME=VALUE",
  ]),
])("%s=%j must be %s", (label, value, form) => {
  expect(check({ ...ROUTED, [label]: value })).toThrow(`invalid label ${label}: must be ${form}`);
});

test.each<[string, Record<string, string>, ServiceSpec]>([
  ["write skep.canary.share", { ...ROUTED, "skep.canary.shares": "1" }, {}],
  ["needs a number of canaries", { "skep.route": "a.test:80", "skep.canary.share": "1" }, {}],
  ["needs a route", { "skep.canary": "1", "skep.canary.share": "1" }, {}],
  ["needs a route", { "skep.canary": "1", "skep.canary.header": "A=b" }, {}],
  [
    "needs a route",
    { ...ROUTED, "skep.route": "a.test,redirect=https://b.test", "skep.canary.max-errors": "1" },
    {},
  ],
  [
    "must be longer",
    { ...ROUTED, "skep.canary.promote-after": "5m", "skep.canary.abort-after": "5m" },
    {},
  ],
  ["global services and jobs", ROUTED, { Mode: { Global: {} } }],
  ["global services and jobs", ROUTED, { Mode: { ReplicatedJob: {} } }],
  ["stay with their volume data", ROUTED, VOLUME],
])("refused, because of: %s", (words, labels, rest) => {
  expect(check(labels, rest)).toThrow(words);
});

test.each<[Record<string, string>, ServiceSpec]>([
  [{ ...ROUTED, "skep.canary.share": "0", "skep.canary.header": "X-Preview: yes" }, {}],
  [{ ...ROUTED, "skep.canary.max-errors": "0.5%" }, {}],
  [{ ...ROUTED, "skep.volumes.stay": "false" }, VOLUME],
  [{ "skep.canary": "1", "skep.canary.promote-after": "5m", "skep.canary.abort-after": "1h" }, {}],
  [{ "skep.canary": "0" }, { Mode: { Global: {} } }],
])("%j is accepted", (labels, rest) => {
  expect(check(labels, rest)).not.toThrow();
});
