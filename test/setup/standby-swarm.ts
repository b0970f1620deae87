/** A simulated swarm whose hosts have pools. No operations run, so a test says itself how far a standby is. */
import type { VolumesOfNodes } from "../../manager/features/volumes/memory.js";
import { putVolume } from "../../manager/features/volumes/records/write-volumes.js";
import { findVolume } from "../../manager/scheduling/volumes/core/lookup/read-volumes.js";
import { currentCopy } from "../../manager/scheduling/volumes/core/model/volume-state.js";
import type { NodeDescription } from "../../shared/docker-api/node-spec.js";
import type { ReplicationReport } from "../../shared/docker-api/pool.js";
import { FailedPreconditionError } from "../../shared/errors/cluster-error.js";
import type { Volume } from "../../shared/records/volume.js";
import type { SkepRun } from "./run-skep.js";
import { SimulatedSwarm } from "./simulated-swarm.js";

const KEYS = ["shop_data", "shop_files"];

/** The stack `shop`, whose first task starts on `n1`. */
export function shop(top = "", { data = "", db = "", files = "" } = {}): string {
  return `${top}
services:
  db: { image: db, volumes: [data:/data], ${db} }
  web: { image: web, volumes: [files:/files], depends_on: [db] }
volumes: { data: { ${data} }, files: { ${files} } }`;
}

export class StandbySwarm {
  swarm!: SimulatedSwarm;
  /** How the standby answers when it is asked for its moments. */
  answer: VolumesOfNodes["carryOut"] = (_nodeId, _order, { onMoments }) => {
    const volumes = KEYS.map((key) => ({ key, copyId: this.copyId(key), snapshotId: "s" }));
    onMoments?.({ moments: [{ volumes, ageMs: 1_800 }], transfers: [] });
    return Promise.resolve();
  };

  /** `n1` has the plain volumes of the stack. */
  static async start(): Promise<StandbySwarm> {
    const world = new StandbySwarm();
    const absent = (): Promise<never> => Promise.reject(new FailedPreconditionError("no content"));
    const volumes: VolumesOfNodes = {
      read: (_nodeId, { name }) =>
        Promise.reject(new FailedPreconditionError(`cannot read ${name}`)),
      remove: absent,
      write: absent,
      carryOut: (nodeId, order, context) => world.answer(nodeId, order, context),
    };
    world.swarm = await SimulatedSwarm.start({ volumes });
    for (const host of ["manager1", "n1", "n2"])
      await world.swarm.report(host, { Pool: {}, VolumeDetails: {} });
    const { api } = world.swarm;
    const names = { memberId: "1", nodeId: api.managerId, hostname: "manager1", address: "" };
    api.members.push({ ...names, role: "leader", reachability: "reachable" });
    await world.reportCopies("plain");
    return world;
  }

  /** The stack runs on `n1`, and has a current standby on `n2`. */
  static async withStandby(): Promise<StandbySwarm> {
    const world = await StandbySwarm.start();
    await world.deploy(shop("x-standby: true"), "--detach");
    await world.swarm.clock.advance(10_000);
    await world.makeStandby();
    return world;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.swarm[Symbol.asyncDispose]();
  }

  deploy(compose: string, flags = ""): Promise<SkepRun> {
    const line = `deploy -p shop -c /app/compose.yml --resolve-image never ${flags}`;
    return this.swarm.skep(line, { files: { "/app/compose.yml": compose } });
  }

  copyId(key: string): string {
    return currentCopy(findVolume(this.swarm.api.store.committed, key)!)!.id;
  }

  async reportCopies(kind: "plain" | "pooled"): Promise<void> {
    const details = KEYS.map((key) => [
      key,
      { ID: `${key.slice(5)}1234copy`, Pooled: kind === "pooled" },
    ]);
    await this.swarm.report("n1", {
      Volumes: { shop_data: "shop_db.1", shop_files: "shop_web.1" },
      VolumeDetails: Object.fromEntries(details),
    });
    await this.swarm.clock.advance(1_000);
  }

  /** @param ofStandby what `n2` reports in the same write */
  async change(
    key: string,
    changed: (volume: Volume) => Volume,
    ofStandby: NodeDescription = {},
  ): Promise<void> {
    await this.swarm.api.store.update((tx) => {
      putVolume(tx, changed(findVolume(tx.view, key)!));
      const { description, id: nodeId, status } = tx.view.node(this.swarm.nodeId("n2"))!;
      tx.apply({
        kind: "observe-node",
        nodeId,
        status,
        description: { ...description, ...ofStandby },
      });
    });
  }

  async makeStandby(): Promise<void> {
    await this.reportCopies("pooled");
    for (const key of KEYS) {
      const id = this.swarm.nodeId("n2");
      const node = { id, hostname: "n2", copyId: this.copyId(key), leaseId: key, sinceMs: 0 };
      await this.change(key, (volume) => ({ ...volume, standby: { ...volume.standby!, node } }));
    }
    await this.reportRounds({});
  }

  /** @param report with `"nothing"`, the standby has no moment yet */
  async reportRounds(report: ReplicationReport | "nothing"): Promise<void> {
    const reports = KEYS.map((key) => {
      const Received = { CopyID: this.copyId(key), LeaseID: key };
      return [key, report === "nothing" ? {} : { HasSnapshots: true, Received, ...report }];
    });
    await this.swarm.report("n2", { Replications: Object.fromEntries(reports) });
  }
}
