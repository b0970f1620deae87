/** Descriptions of what a node lacks. */
import { describe, expect, test } from "vitest";

import type { TaskSpec } from "../../../shared/docker-api/task-spec.js";
import type { ServiceId } from "../../../shared/model/ids.js";
import { formatOfField } from "../../../shared/rpc/state-format.js";
import { type NodeSketch, sampleNode, sampleRevision } from "../../../test/samples/objects.js";
import { sampleNetwork } from "../../../test/store/samples.js";
import { demandOf } from "./demand.js";
import { filterFailures } from "./filters.js";
import { NodeLoad } from "./node-load.js";

const WEB = "web" as ServiceId;
const MEBIBYTE = 2 ** 20;
const ENCRYPTED = [sampleNetwork("vault", { spec: { Name: "vault", Options: { encrypted: "" } } })];

/** The descriptions of all filters that reject the node. */
function rejections(node: NodeSketch, template: TaskSpec, hold?: TaskSpec): string[] {
  const demand = demandOf(sampleRevision({ serviceId: WEB, number: 1, template }), ENCRYPTED);
  const load = new NodeLoad(sampleNode(node), 0);
  if (hold !== undefined) {
    const held = sampleRevision({ serviceId: WEB, number: 1, template: hold });
    load.reserve(demandOf(held, ENCRYPTED), undefined);
  }
  return filterFailures(load, demand, WEB).map(({ filter, reason }) => `${filter}: ${reason}`);
}

function reserving(mebibytes: number, cpus = 0): TaskSpec {
  const reserved = { MemoryBytes: mebibytes * MEBIBYTE, NanoCPUs: cpus * 1e9 };
  return { Resources: { Reservations: reserved } };
}

function placedBy(...constraints: readonly string[]): TaskSpec {
  return { Placement: { Constraints: [...constraints] } };
}

const SMALL: NodeSketch = { memoryBytes: 1024 * MEBIBYTE, nanoCpus: 1e9 };

describe("resources", () => {
  test.each<[string, TaskSpec, TaskSpec | undefined, readonly string[]]>([
    ["room to the last byte", reserving(1024, 1), undefined, []],
    ["memory", reserving(1144), undefined, ["lacks 120 MiB of memory"]],
    ["memory that others hold", reserving(512), reserving(1000), ["lacks 488 MiB of memory"]],
    [
      "one byte missing, rounded up",
      reserving(1024 + 1 / MEBIBYTE),
      undefined,
      ["lacks 1 B of memory"],
    ],
    ["gibibytes", reserving(3 * 1024), undefined, ["lacks 2 GiB of memory"]],
    ["a processor", reserving(0, 2), undefined, ["lacks 1 CPU"]],
    ["part of one", reserving(0, 1.25), undefined, ["lacks 0.25 CPUs"]],
    ["both", reserving(2048, 3), undefined, ["lacks 2 CPUs and 1 GiB of memory"]],
  ])("%s", (_, template, hold, words) => {
    expect(rejections(SMALL, template, hold)).toEqual(words.map((one) => `resources: ${one}`));
  });
});

describe("constraints", () => {
  test.each<[TaskSpec, readonly string[]]>([
    [placedBy("node.labels.zone==a"), []],
    [placedBy("node.labels.zone==b"), ["lacks label zone=b (it has zone=a)"]],
    [placedBy("node.labels.disk==ssd"), ["lacks label disk=ssd"]],
    [placedBy("node.labels.zone!=a"), ["has label zone=a"]],
    [placedBy("node.role==manager"), ["has node.role worker, not manager"]],
    [placedBy("node.platform.arch==arm64"), ["has node.platform.arch amd64, not arm64"]],
    [
      placedBy("node.labels.disk==ssd", "node.labels.rack==7"),
      ["lacks label disk=ssd and lacks label rack=7"],
    ],
    [placedBy("node.hostname==other"), ["has node.hostname node1, not other"]],
    [placedBy("node.hostname!=node1"), ["has node.hostname node1"]],
  ])("%j", (template, words) => {
    expect(rejections({ labels: { zone: "a" } }, template)).toEqual(
      words.map((one) => `constraints: ${one}`),
    );
  });
});

describe("the node itself", () => {
  test.each<[NodeSketch, readonly string[]]>([
    [{}, []],
    [{ availability: "drain" }, ["is drained"]],
    [{ availability: "pause" }, ["is paused"]],
    [{ state: "down" }, ["is down"]],
    [{ state: "unknown" }, ["is not there yet"]],
    [{ state: "disconnected", availability: "drain" }, ["is disconnected"]],
  ])("%j", (node, words) => {
    expect(rejections(node, {})).toEqual(words.map((one) => `ready: ${one}`));
  });

  test("its platform", () => {
    const template = { Placement: { Platforms: [{ OS: "linux", Architecture: "arm64" }] } };
    expect(rejections({}, template)).toEqual(["platform: is linux/x86_64, not linux/arm64"]);
  });

  test("its release, for a secret in a variable", () => {
    const template = { ContainerSpec: { Env: ['A={{secret "key"}}'] } };
    expect(rejections({ release: { Version: "0.5.0", StateFormat: 10 } }, template)).toEqual([
      "release: runs a release of Skep without secrets in variables (0.5.0): update it",
    ]);
  });

  test.each([
    [undefined, ["release: runs a release of Skep without secrets (the first one): update it"]],
    [
      { Version: "0.1.1", StateFormat: 1 },
      ["release: runs a release of Skep without secrets (0.1.1): update it"],
    ],
    [{ StateFormat: formatOfField("skep.state.v1.Secret", { number: 1 }) }, []],
  ])("its release: %j", (release, words) => {
    const template = { ContainerSpec: { Secrets: [{ SecretID: "s" }] } };
    expect(rejections({ ...(release && { release }) }, template)).toEqual(words);
    expect(rejections({ ...(release && { release }) }, {})).toEqual([]);
  });

  test("lists every filter that rejects it, in order", () => {
    const node = { ...SMALL, state: "down" } as const;
    expect(rejections(node, { ...reserving(2048), ...placedBy("node.labels.a==b") })).toEqual([
      "ready: is down",
      "constraints: lacks label a=b",
      "resources: lacks 1 GiB of memory",
    ]);
  });
});
