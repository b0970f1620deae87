import { expect, test } from "vitest";

import type { ServiceId } from "./ids.js";
import { imageRequestOf } from "./image-request.js";

test.each([
  ["web:1", "never"],
  ["skep.internal/web:1", undefined],
])("with the pull policy `never`, %s has the policy %s", (Image, pull) => {
  const template = { ContainerSpec: { Image, Labels: { "skep.option.pull": "never" } } };
  expect(imageRequestOf({ revision: 1, serviceId: "s" as ServiceId, template }).pull).toBe(pull);
});
