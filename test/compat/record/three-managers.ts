/** Records the sample `three`: managers whose log has changes of membership. */
import { join } from "node:path";

import { eventually } from "../../e2e/eventually.js";
import { RELAXED_ELECTION_TICKS } from "../../e2e/failure-detection.js";
import type { SkepdProcess } from "../../e2e/skepd-process.js";
import { startHost } from "../open-sample.js";
import { skep } from "../skep-line.js";
import {
  addNode,
  createService,
  nodeIdOf,
  saveSample,
  settledState,
  untilStable,
  writeMany,
} from "./recording.js";

/** The log has the addresses, so they are fixed. No other test uses them. */
const listenOn = (host: number): string[] => ["--listen-addr", `127.77.0.${host}:23771`];

export async function recordThreeManagers(folder: string): Promise<void> {
  const skepd = await startHost("manager-1", listenOn(1));
  await skep(skepd, `swarm init --task-history-limit 50 --election-tick ${RELAXED_ELECTION_TICKS}`);
  await skep(skepd, "swarm update --snapshot-interval 200 --log-entries-for-slow-followers 50");
  const first = { skepd, name: "manager-1", args: listenOn(1), nodeId: await nodeIdOf(skepd) };
  const second = await addNode(skepd, { name: "manager-2", role: "manager", args: listenOn(2) });
  const third = await addNode(skepd, { name: "manager-3", role: "manager", args: listenOn(3) });
  const guest = await addNode(skepd, { name: "guest", role: "worker", args: listenOn(4) });
  await skep(skepd, `node promote ${guest.nodeId}`);
  await untilVoters(skepd, 4);
  await skep(skepd, `node demote ${guest.nodeId}`);
  await untilVoters(skepd, 3);
  await skep(guest.skepd, "swarm leave");
  await createService(skepd, "web", "--replicas 3 --env V=1");
  await createService(skepd, "everywhere", "--mode global");
  await skep(skepd, "service update --detach --env-add V=2 web");
  await untilStable(skepd, "web");
  await writeMany(skepd, 450);
  const state = await settledState(skepd);
  await first.skepd.kill("SIGTERM");
  await second.skepd.kill("SIGTERM");
  await third.skepd.kill();
  await saveSample(join(folder, "three"), [first, second, third], { state });
}

async function untilVoters(manager: SkepdProcess, count: number): Promise<void> {
  await eventually(`${count} managers vote`, async () => {
    const raft = await manager.request<{ members: { role: string }[] }>("/skep/v1/swarm/raft");
    const allVote = raft.members.every(({ role }) => role !== "learner");
    return allVote && raft.members.length === count ? true : undefined;
  });
}
