/** Records a manager that keeps images. */
import { join } from "node:path";

import { pushSample, sampleImage } from "../../samples/images.js";
import { startHost } from "../open-sample.js";
import { skep } from "../skep-line.js";
import { nodeIdOf, saveSample, settledState, writeMany } from "./recording.js";

/** One image is in a snapshot and has lost its name, and the other one is in the log. */
export async function recordImages(folder: string): Promise<void> {
  const skepd = await startHost("manager", []);
  await skep(skepd, "swarm init --advertise-addr 127.0.0.1");
  await skep(skepd, "swarm update --snapshot-interval 100 --log-entries-for-slow-followers 20");
  await pushSample(skepd.socketPath, "shop/app:1", sampleImage());
  await skep(skepd, "service create --detach --name web --replicas 0 skep.internal/shop/app:1");
  await writeMany(skepd, 120);
  await pushSample(skepd.socketPath, "shop/app:1", sampleImage());
  const manager = { skepd, name: "manager", args: [], nodeId: await nodeIdOf(skepd) };
  const state = await settledState(skepd);
  await skepd.kill();
  await saveSample(join(folder, "images"), [manager], { state });
}
