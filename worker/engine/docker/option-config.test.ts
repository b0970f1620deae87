import { expect, test } from "vitest";

import { withOptionLabels } from "../../../shared/model/container-options.js";
import { optionFields } from "./option-config.js";
import { requireOptions } from "./required-api.js";

test.each([
  [
    { count: 1, names: ["GPU-6f2a"] },
    { Capabilities: [["gpu"]], DeviceIDs: ["GPU-6f2a"] },
  ],
  [{ count: 2 }, { Capabilities: [["gpu"]], Count: 2 }],
  [
    { count: 1, names: ["a.com/gpu=0"] },
    { Driver: "cdi", DeviceIDs: ["a.com/gpu=0"] },
  ],
])("the reserved GPUs %j are requested from the engine", (share, request) => {
  const generics = [{ kind: "gpu", ...share }];
  expect(optionFields({ gpus: "reserved" }, { generics })["DeviceRequests"]).toEqual([request]);
});

test("a plain reservation of a resource without a CDI name attaches nothing, as in Swarm", () => {
  const generics = [{ kind: "gpu", count: 1, names: ["GPU-6f2a"] }];
  expect(optionFields({}, { generics })).not.toHaveProperty("DeviceRequests");
});

test.each([
  [withOptionLabels({}, { pid: "host" }), "this host has no consent to pid=host"],
  [{ "skep.option.later": "1" }, "this release of Skep has no such option"],
])("the agent refuses %j, whatever the manager has decided", (Labels, message) => {
  const host = { ContainerOptions: { Privileged: false } };
  expect(() => requireOptions({ ContainerSpec: { Labels } }, host)).toThrow(message);
});
