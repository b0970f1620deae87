/** Records a manager with a route, and with a service whose update holds at a canary. */
import { join } from "node:path";

import type { Swarm } from "../../../shared/docker-api/swarm-spec.js";
import { ROUTER_LABELS } from "../../../shared/model/settings/table/router.js";
import { startHost } from "../open-sample.js";
import { skep } from "../skep-line.js";
import { createService, nodeIdOf, saveSample, settledState, writeMany } from "./recording.js";

/** The hold is in a snapshot, and the change of its size is in the log. */
export async function recordCanaries(folder: string): Promise<void> {
  const skepd = await startHost("manager", []);
  await skep(skepd, "swarm init --advertise-addr 127.0.0.1");
  await skep(skepd, "swarm update --snapshot-interval 100 --log-entries-for-slow-followers 20");
  // No node fits, so a host that opens the sample starts no router on its ports 80 and 443.
  const { Spec, Version } = await skepd.request<Swarm>("/swarm");
  const Labels = { [ROUTER_LABELS.constraints]: "node.labels.router==yes" };
  await skepd.request(`/swarm/update?version=${Version.Index}`, { ...Spec, Labels });
  // Routed tasks need a network, which processes cannot have.
  await createService(skepd, "site", "--replicas 0 --label skep.route=shop.test:3000");
  await createService(skepd, "web", "--replicas 2 --canary 1");
  await skep(skepd, "service update --quiet --env-add VERSION=2 web");
  await writeMany(skepd, 100);
  await skep(skepd, "service update --quiet --canary 2 web");
  const manager = { skepd, name: "manager", args: [], nodeId: await nodeIdOf(skepd) };
  const state = await settledState(skepd);
  await skepd.kill();
  await saveSample(join(folder, "canaries"), [manager], { state });
}
