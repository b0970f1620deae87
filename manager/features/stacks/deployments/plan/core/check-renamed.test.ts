import { expect, test } from "vitest";

import { checkNoneRenamed } from "./check-renamed.js";

const built = (Name: string, Target: string) => ({
  Name,
  TaskTemplate: {
    ContainerSpec: { Image: `skep.internal/shop/${Name}`, Mounts: [{ Source: "data", Target }] },
  },
});

test("a built service, whose image is renamed with it, is known by its mounts", () => {
  const before = [built("db", "/pg")];
  expect(() => checkNoneRenamed({ before, after: [built("postgres", "/pg")] })).toThrow("--prune");
  expect(() => checkNoneRenamed({ before, after: [built("backup", "/source")] })).not.toThrow();
});
