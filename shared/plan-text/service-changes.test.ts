import { describe, expect, test } from "vitest";

import { differences, findDifferences } from "../differences.js";
import { changesInShort, settingsOfRevision } from "./service-changes.js";

describe.each(["this release", "0.3.0"])("in a plan of %s", (release) => {
  function stepOf(before: object, after: object) {
    const specs = [{ TaskTemplate: before }, { TaskTemplate: after }] as const;
    return release === "0.3.0"
      ? { Do: "update" as const, Changes: differences(...specs) }
      : { Do: "update" as const, Changes: [], Differences: findDifferences(...specs) };
  }

  test("files are named by their paths, and digests are cut", () => {
    const file = (Name: string, ConfigName: string) => ({ File: { Name }, ConfigName });
    const before = { Configs: [file("/a", "a1"), file("/b", "b")] };
    const after = {
      Configs: [file("/a", "a2"), file('/c"d', "c")],
      Image: `web@sha256:${"0".repeat(64)}`,
    };
    expect(
      changesInShort(stepOf({ ContainerSpec: before }, { ContainerSpec: after }), "hidden"),
    ).toEqual(["~ file /a", "- file /b", '+ file /c"d', "+ image: web@sha256:000000000000"]);
  });
});

test("a first revision only adds settings", () => {
  const container = { Env: ["PW=s3cret"], StopGracePeriod: 1e9 };
  const template = { ContainerSpec: container, ForceUpdate: 0, Runtime: "container" };
  const revision = { Revision: 1, CreatedAt: "", Current: true, Tasks: 1, RoutePorts: [80] };
  expect(settingsOfRevision({ ...revision, TaskTemplate: template }, "hidden")).toEqual([
    "+ environment.PW",
    "+ port of x-route: 80",
    "+ stop_grace_period: 1s",
  ]);
});
