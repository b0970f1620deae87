/** Records a manager with a service that asks for a standby. */
import { join } from "node:path";

import { startHost } from "../open-sample.js";
import { skep } from "../skep-line.js";
import { createService, nodeIdOf, saveSample, settledState, writeMany } from "./recording.js";

/** The service is in a snapshot, and the change of its limit is in the log. */
export async function recordStandbys(folder: string): Promise<void> {
  const skepd = await startHost("manager", []);
  await skep(skepd, "swarm init --advertise-addr 127.0.0.1");
  await skep(skepd, "swarm update --snapshot-interval 100 --log-entries-for-slow-followers 20");
  // Processes cannot have volumes, so the service has no task.
  const volume = "--network none --mount type=volume,source=data,target=/data";
  await createService(skepd, "db", `--replicas 0 ${volume} --label skep.standby.data.enabled=true`);
  await createService(skepd, "web", "--replicas 1");
  await writeMany(skepd, 100);
  await skep(skepd, "service update --quiet --label-add skep.standby.data.max_age=5m db");
  const manager = { skepd, name: "manager", args: [], nodeId: await nodeIdOf(skepd) };
  const state = await settledState(skepd);
  await skepd.kill();
  await saveSample(join(folder, "standbys"), [manager], { state });
}
