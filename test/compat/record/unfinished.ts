/** Records a manager amid a deployment that moves a route, a one-off task, and a reboot. */
import { join } from "node:path";

import type { RebootUpdate } from "../../../shared/docker-api/maintenance.js";
import type { DeploymentBegin, Release } from "../../../shared/docker-api/release.js";
import type { RouteSwitch } from "../../../shared/docker-api/routes.js";
import { STACK_LABEL } from "../../../shared/model/stack.js";
import type { SkepdProcess } from "../../e2e/skepd-process.js";
import { startHost } from "../open-sample.js";
import { skep } from "../skep-line.js";
import { storedRecords } from "../stored-records.js";
import { createService, nodeIdOf, saveSample, settledState } from "./recording.js";

/** Routed tasks need a network, which processes cannot have. */
const STACK = `
services:
  old: { image: busybox, x-route: "shop.test:3000", deploy: { replicas: 0 } }
`;

export async function recordUnfinished(folder: string): Promise<void> {
  const skepd = await startHost("manager", []);
  await skep(skepd, "swarm init --advertise-addr 127.0.0.1");
  // No node fits, so a host that opens the sample starts no router on its ports 80 and 443.
  await skep(skepd, "router update --detach --constraint-add node.labels.router==yes");
  await createService(skepd, "tools_report", `--replicas 0 --label ${STACK_LABEL}=tools`);
  await skep(skepd, "run --detach --project-name tools report sleep 1000000");
  const nodeId = await nodeIdOf(skepd);
  await beginReboot(skepd, nodeId);
  await beginRouteMove(skepd);
  const state = await settledState(skepd);
  const records = await storedRecords(skepd.socketPath);
  await skepd.kill();
  const manager = { skepd, name: "manager", args: [], nodeId };
  await saveSample(join(folder, "unfinished"), [manager], { state, records });
}

/** The requests of `skep cluster reboot`, up to the turn of its first host. */
async function beginReboot(skepd: SkepdProcess, NodeID: string): Promise<void> {
  const Turn = { NodeID, Availability: "active", Ready: {}, BootID: "a boot" } as const;
  const Progress = { Done: [], Commands: { [NodeID]: "a digest" }, Turn };
  const update: RebootUpdate = { Holder: "laptop", Action: "acquire", Version: 0, Progress };
  await skepd.request("/skep/v1/reboot", update);
}

/** The requests of a deployment that renames a routed service, up to the creation of the new one. */
async function beginRouteMove(skepd: SkepdProcess): Promise<void> {
  await skep(skepd, "stack deploy --detach --resolve-image never -c - shop", STACK);
  const [first] = await skepd.request<Release[]>("/skep/v1/stacks/shop/releases");
  const deployment = "/skep/v1/stacks/shop/deployments/second";
  const Services = [{ Name: "shop_new", DependsOn: [], Replicas: 0 }];
  const begin: DeploymentBegin = { Source: { ...first!.Source!, Services } };
  await skepd.request(`${deployment}/begin`, begin);
  await skepd.request(`${deployment}/files`, {
    Kind: "config",
    Name: "shop_site",
    Data: btoa("new"),
  });
  const move = { Address: "shop.test", From: "shop_old", To: "shop_new" };
  const routes: RouteSwitch = { Moves: [move], Serving: "From" };
  await skepd.request(`${deployment}/routes`, routes);
  const flags = `--replicas 0 --label ${STACK_LABEL}=shop --route shop.test:3000`;
  await createService(skepd, "shop_new", flags);
}
