/** The leader's loops for volumes, with nodes that have pools. A test says when a node has received a moment. */
import { findVolume } from "../../manager/scheduling/volumes/core/lookup/read-volumes.js";
import { currentCopy } from "../../manager/scheduling/volumes/core/model/volume-state.js";
import { poolsByNode } from "../../manager/scheduling/volumes/core/pool-assignments.js";
import type { NodeDescription } from "../../shared/docker-api/node-spec.js";
import type { ReplicationReport } from "../../shared/docker-api/pool.js";
import type { NodeId, ServiceId } from "../../shared/model/ids.js";
import { asUnreported, SHUTS_DOWN } from "../../shared/model/node.js";
import type { Volume } from "../../shared/records/volume.js";
import { OperationWorld } from "../backups/operation-world.js";

export type Labels = Record<string, string>;

export function asking(...sources: string[]): Labels {
  return Object.fromEntries(sources.map((source) => [`skep.standby.${source}.enabled`, "true"]));
}

export class RecordsWorld {
  readonly world: OperationWorld;

  private constructor(world: OperationWorld) {
    this.world = world;
  }

  /** The nodes n1 to n4 have pools. The service `db` runs on n1 with these volumes, and asks for no standby. */
  static async start(...volumes: string[]): Promise<RecordsWorld> {
    const site = new RecordsWorld(await OperationWorld.startWithApi());
    for (const id of ["n1", "n2", "n3", "n4"]) await site.describe(id, { Pool: {} });
    await site.addService("db", volumes);
    return site;
  }

  /** The volume `a` is pooled on n1, and n2 is its standby, with a moment. */
  static async startWithStandby(): Promise<RecordsWorld> {
    const site = await RecordsWorld.start("a");
    await site.label("db", asking("a"));
    await site.report("n1", "a", { HasSnapshots: true });
    await site.receive("n2", "a");
    site.world.ports.calls.length = 0;
    return site;
  }

  async addService(name: string, volumes: readonly string[], labels?: Labels): Promise<void> {
    await this.world.addService(name, Object.fromEntries(volumes.map((volume) => [volume, {}])));
    await this.world.pass(1);
    if (labels !== undefined) await this.label(name, labels);
  }

  async label(name: string, Labels: Labels): Promise<void> {
    const { frame, id: serviceId, revision } = this.world.view.service(name as ServiceId)!;
    await this.world.apply({
      kind: "update-service",
      serviceId,
      revision,
      frame: { ...frame, Labels },
    });
    await this.world.pass(10);
  }

  async removeService(name: string): Promise<void> {
    await this.world.apply({ kind: "remove-service", serviceId: name as ServiceId });
    await this.world.pass(1);
  }

  async describe(node: string, description: NodeDescription): Promise<void> {
    const { ports } = this.world;
    ports.described[node] = { ...ports.described[node], ...description };
    ports.onChange();
    await this.world.pass(1);
  }

  report(node: string, key: string, report: ReplicationReport): Promise<void> {
    const before = this.world.ports.described[node]?.Replications;
    return this.describe(node, { Replications: { ...before, [key]: report } });
  }

  receive(node: string, key: string): Promise<void> {
    const CopyID = currentCopy(this.volume(key))!.id;
    return this.report(node, key, { HasSnapshots: true, Received: { CopyID } });
  }

  async setState(node: string, state: "down" | "ready" | "shuts down"): Promise<void> {
    const status =
      state === "shuts down"
        ? ({ state: "down", message: SHUTS_DOWN, address: "" } as const)
        : { state, message: "", address: "" };
    await this.world.apply({ kind: "observe-node", nodeId: node as NodeId, status });
    await this.world.pass(1);
  }

  async removeNode(node: string): Promise<void> {
    await this.setState(node, "down");
    await this.world.apply({ kind: "remove-node", nodeId: node as NodeId });
    await this.world.pass(1);
  }

  /** @param awaited a node that has not reported since the restore */
  async restoreState(awaited: string): Promise<void> {
    const { world } = this;
    const { id: nodeId, status } = world.view.node(awaited as NodeId)!;
    await world.apply(
      { kind: "update-cluster", epoch: world.view.cluster()!.epoch + 1 },
      { kind: "observe-node", nodeId, status: asUnreported({ ...status, state: "down" }) },
    );
  }

  volume(key = "a"): Volume {
    return findVolume(this.world.view, key)!;
  }

  /** `n2`, `n2 → n3`, `wanted` or `off` */
  standby(key = "a"): string {
    const { standby } = findVolume(this.world.view, key) ?? {};
    if (standby === undefined) return "off";
    const next = standby.nextNodeId === undefined ? "" : ` → ${standby.nextNodeId}`;
    return (standby.node?.id ?? "wanted") + next;
  }

  pools() {
    const { view } = this.world;
    const all = view.nodes().map(({ id }) => id);
    return poolsByNode(view, all, (id) => `${id}:2377`);
  }

  /** The nodes that have been told to remove snapshots. */
  get drops(): string[] {
    return this.world.ports.calls
      .filter((call) => call.startsWith("drop-snapshots"))
      .map((call) => call.split(" ").at(-1)!)
      .sort();
  }
}
