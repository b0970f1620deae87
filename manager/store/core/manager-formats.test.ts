import { expect, test } from "vitest";

import { sampleNode } from "../../../test/store/samples.js";
import { checkReadableByManagers } from "./manager-formats.js";
import { Tables } from "./tables.js";

/** A cluster of these nodes; managers unless they are called "worker". */
function clusterOf(formats: Readonly<Record<string, number | undefined>>): Tables {
  const tables = new Tables();
  for (const [Hostname, StateFormat] of Object.entries(formats)) {
    const Release = { Version: "0.9", StateFormat: StateFormat ?? 1 };
    const node = {
      ...sampleNode(Hostname),
      description: { Hostname, ...(StateFormat !== undefined && { Release }) },
      ...(Hostname !== "worker" && { manager: { memberId: `1.${Hostname}`, address: "" } }),
    };
    tables.setNode(node.id, undefined, node);
  }
  return tables;
}

test("a format is refused until every manager can read it; workers do not matter", () => {
  expect(() => {
    checkReadableByManagers(clusterOf({ a: 2, b: 3, worker: 1 }), 2);
  }).not.toThrow();
  expect(() => {
    checkReadableByManagers(clusterOf({ a: 2, b: 1, c: undefined }), 2);
  }).toThrow("update b (0.9), c (0.1.0) first");
});
