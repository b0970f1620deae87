import { expect, test } from "vitest";

import { engineImageName } from "./image-name.js";
import { storeNameOf } from "./stored-image.js";

test.each([
  ["app", "app:latest"],
  ["shop/app:1.0-RC", "shop/app:1.0-RC"],
  ["skep.internal/app:1@sha256:ab", "app:1"],
  ["Localhost:5000/app", "localhost-5000/app:latest"],
])("%s is stored as %s", (image, name) => {
  expect(storeNameOf(image)).toBe(name);
});

test("engines know an image of the cluster by a tag with its digest", () => {
  expect(engineImageName("skep.internal/a/b:1@sha256:ab")).toBe("skep.internal/a/b:sha256-ab");
});
