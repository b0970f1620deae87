/**
 * Invalid node and swarm commands with both CLIs: each is rejected with a message, and changes
 * nothing.
 */
import { beforeAll, describe, expect, test } from "vitest";

import type { Node } from "../../../shared/docker-api/node-spec.js";
import { expectNodes, join, swarmOf } from "../../e2e/nodes.js";
import { useDaemons } from "../../e2e/shared-daemons.js";
import type { SkepdProcess } from "../../e2e/skepd-process.js";

type InvalidCommand = readonly [command: string, message: RegExp];

const LAST_MANAGER = /attempting to demote the last manager of the swarm/;
const DAEMON_ERROR = /^Error response from daemon: /;

const ON_THE_MANAGER: readonly InvalidCommand[] = [
  ["node rm nope", /node nope not found/],
  ["node rm host-b", /node \w{25} is not down and can't be removed/],
  [
    "node rm --force host-a",
    /node \w{25} is a cluster manager and is a member of the raft cluster/,
  ],
  ["node inspect nope", /node nope not found/],
  ["node ps nope", /node nope not found/],
  ["node update --role king host-b", /invalid Role: "king"/],
  ["node update --availability off host-b", /invalid Availability: "off"/],
  ["node demote host-a", LAST_MANAGER],
  ["node ls --filter bogus=1", /Invalid filter 'bogus'/],
  ["node ls --filter role=king", /Invalid role filter: 'king'/],
  ["swarm init", /This node is already part of a swarm/],
  ["swarm join --token x 127.0.0.1:1", /This node is already part of a swarm/],
  ["swarm leave", /Removing the last manager erases all current state of the swarm/],
  ["swarm update --cert-expiry 1s", /minimum certificate expiry time is: 1h0m0s/],
];

const OUTSIDE_A_SWARM: readonly InvalidCommand[] = [
  ["swarm leave", /This node is not part of a swarm/],
  ["node ls", /Use "(docker|skep) swarm init" or "\1 swarm join" to connect this node to swarm/],
  [
    "swarm init --listen-addr eth77:1",
    /invalid listen address "eth77:1": "eth77" is no IP address/,
  ],
  ["swarm init --advertise-addr 0.0.0.0", /advertise address must be a non-zero IP address/],
  ["swarm init --advertise-addr eth77", /invalid advertise address "eth77"/],
  ["swarm init --data-path-addr 1.2.3.4:5", /data path address must be .*without a port number/],
  ["swarm init --data-path-port 80", /port number is not in valid range \(1024-49151\) : 80/],
  ["swarm init --default-addr-pool 10.0.0.0/26", /Subnet size is too small for pool: 24/],
  ["swarm join --token x 127.0.0.1:99999", /invalid remote address "127\.0\.0\.1:99999"/],
  ["swarm join --token x manager/example", /invalid remote address "manager\/example"/],
  ["swarm join 127.0.0.1:1", /invalid join token/],
];

describe("nodes and swarms", () => {
  const start = useDaemons();
  let manager: SkepdProcess;
  let worker: SkepdProcess;
  let outsider: SkepdProcess;
  let before: unknown;

  beforeAll(async () => {
    [manager, worker, outsider] = await Promise.all([
      start("host-a"),
      start("host-b"),
      start("host-c"),
    ]);
    await manager.init();
    await join(worker, manager);
    await expectNodes(manager, ["Leader host-a Ready", "host-b Ready"]);
    before = await state();
  });

  /** Of nodes only what commands can change: their agents may report at any time. */
  async function state(): Promise<unknown> {
    const nodes = await manager.request<Node[]>("/nodes");
    const specs = new Map(
      nodes.map(({ ID, Spec, ManagerStatus }) => [ID, { Spec, ManagerStatus }]),
    );
    return [specs, await manager.request("/swarm"), await swarmOf(outsider)];
  }

  describe.each(["docker", "skep"] as const)("%s", (program) => {
    test.each(ON_THE_MANAGER)("%s", async (command, message) => {
      const { code, stderr } = await manager[program].run(command.split(" "));
      expect(code).not.toBe(0);
      expect(stderr).toMatch(message);
      expect(await state()).toEqual(before);
    });

    test.each(OUTSIDE_A_SWARM)("%s, outside of a swarm", async (command, message) => {
      const { code, stderr } = await outsider[program].run(command.split(" "));
      expect(code).not.toBe(0);
      expect(stderr.trim().split("\n")).toEqual([expect.stringMatching(message)]);
      expect(stderr).toMatch(DAEMON_ERROR);
      expect(await state()).toEqual(before);
    });
  });
});
