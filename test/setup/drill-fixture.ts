/** The real API with the managers a1, a2 and b1, whose tasks and agents a test of the drill sets by hand. */
import { createServer, type RequestListener } from "node:http";
import { duplexPair } from "node:stream";

import { putRepository, putVolume } from "../../manager/features/volumes/records/write-volumes.js";
import { findVolume } from "../../manager/scheduling/volumes/core/lookup/read-volumes.js";
import { HOUR_MS } from "../../shared/core/time.js";
import type { NodeId } from "../../shared/model/ids.js";
import type { NodeState } from "../../shared/model/node.js";
import type { TaskStatus } from "../../shared/model/task.js";
import type { BackupLog } from "../../shared/records/backups.js";
import { STATE_FORMAT } from "../../shared/rpc/state-format.js";
import { ApiFixture, TASK_TEMPLATE } from "./api-fixture.js";

export const HOSTS = ["a1", "a2", "b1"];
/** The labels of a container whose readiness check can tell that a replica has caught up. */
export const SYNC_CHECK = { "skep.ready.port": "8008", "skep.ready.path": "/synced" };
const START_MS = 4_000;

/** These come after the random id of the fixture's own manager. */
export const idOf = (name: string) => name.padStart(25, "z") as NodeId;

export const container = (fields: object) => ({
  ContainerSpec: { ...TASK_TEMPLATE.ContainerSpec, ...fields },
});

export const mounting = (Type: string, Source: string, more: object = {}) =>
  container({ Mounts: [{ Type, Source, Target: "/data", ...more }] });

export class DrillFixture {
  api!: ApiFixture;
  /** By default it accepts an isolation, and has every image. */
  agent: RequestListener = (_request, response) => response.end("{}");

  static async start(): Promise<DrillFixture> {
    const fixture = new DrillFixture();
    const open = () => {
      const [near, far] = duplexPair();
      createServer(fixture.agent).emit("connection", far);
      return Promise.resolve(near);
    };
    const api = (fixture.api = await ApiFixture.start({ tunnels: { open } }));
    for (const name of HOSTS) {
      const nodeId = await api.addNode(name, { Labels: { zone: name.charAt(0) } }, idOf(name));
      await fixture.setState(name, "ready");
      await fixture.setVolumes(name, {});
      const names = { memberId: name, nodeId, hostname: name, address: name };
      api.members.push({ ...names, role: "follower", reachability: "reachable" });
    }
    const { description, id: nodeId, status } = api.store.committed.node(api.managerId)!;
    const upgraded = { ...description, Release: { StateFormat: STATE_FORMAT } };
    await api.store.update((tx) =>
      tx.apply({ kind: "observe-node", nodeId, status, description: upgraded }),
    );
    return fixture;
  }

  async setState(host: string, state: NodeState): Promise<void> {
    const status = { state, message: "", address: `192.0.2.${HOSTS.indexOf(host)}` };
    await this.api.store.update((tx) =>
      tx.apply({ kind: "observe-node", nodeId: idOf(host), status }),
    );
  }

  /** @param Volumes the slot of each */
  async setVolumes(host: string, Volumes: Record<string, string>): Promise<void> {
    const node = this.api.store.committed.node(idOf(host))!;
    const description = {
      ...node.description,
      Release: { StateFormat: STATE_FORMAT },
      Engine: { Plugins: [{ Type: "Network", Name: "overlay" }] },
      ContainerOptions: {},
      Volumes,
      VolumeDetails: Object.fromEntries(Object.keys(Volumes).map((n) => [n, { ID: host + n }])),
    };
    await this.api.store.update((tx) =>
      tx.apply({ kind: "observe-node", nodeId: node.id, status: node.status, description }),
    );
  }

  /** A service with a task on each of the hosts, which has taken 4 s to start. */
  async run(name: string, hosts: readonly string[], template = {}, Labels = {}): Promise<void> {
    const Mode = { Replicated: { Replicas: hosts.length } };
    await this.api.create(name, { Labels, Mode, TaskTemplate: { ...TASK_TEMPLATE, ...template } });
    for (const [at, host] of hosts.entries()) await this.start(name, at + 1, host);
  }

  /** The service `db` with a member and its volume on each host. */
  async runMembers(Labels = {}, fields = {}): Promise<void> {
    for (const [at, host] of HOSTS.entries()) await this.setVolumes(host, { data: `db.${at + 1}` });
    const { ContainerSpec } = mounting("volume", "data");
    await this.run("db", HOSTS, container({ ...ContainerSpec, ...fields }), Labels);
  }

  async start(name: string, slot: number, host: string): Promise<void> {
    const status = { state: "starting", atMs: 0, message: "" } as const;
    await this.api.addTask(name, { slot, nodeId: idOf(host), status });
    await this.report(name, host, {});
  }

  /** The tasks of the service on this host run, with these further fields. */
  async report(name: string, host: string, fields: Partial<TaskStatus>): Promise<void> {
    await this.api.store.update((tx) => {
      const { view } = tx;
      for (const task of view.tasksOfService(view.serviceByName(name)!.id)) {
        const atMs = task.createdAtMs + START_MS;
        const status = { state: "running", atMs, message: "", ...fields } as const;
        if (task.nodeId === idOf(host)) tx.apply({ kind: "observe-task", taskId: task.id, status });
      }
    });
  }

  /** Gives the volume `data` a backup of 2 MiB from three hours ago. */
  async backUp(change = (log: BackupLog) => log): Promise<void> {
    await this.api.store.update((tx) => {
      const settings = { repository: "/backups", image: "restic", schedule: "", keep: "all" };
      const atMs = tx.atMs - 3 * HOUR_MS;
      const volume = findVolume(tx.view, "data")!;
      const { lineage } = volume.copies[0]!;
      const snapshots = [
        { id: "a1b2c3d4", lineage, atMs, content: "files" as const, bytes: 2 ** 21 },
      ];
      putRepository(tx, { settings, backups: volume.backups });
      putVolume(tx, {
        ...volume,
        backups: change({ ...volume.backups, snapshots, lastGoodMs: atMs }),
      });
    });
  }
}
