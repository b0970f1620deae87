/** Hosts with real pools on one engine. Their disks claim to be small, so that each pool has its least size. */
import { execFileSync } from "node:child_process";
import { existsSync, mkdtempSync, readdirSync, rmSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { PassThrough } from "node:stream";

import Docker from "dockerode";

import { GIB } from "../../../../shared/core/bytes.js";
import { EngineClient } from "../../../../shared/engine/engine-client.js";
import type { ClusterId, NodeId } from "../../../../shared/model/ids.js";
import type { SnapshotName } from "../../../../shared/model/standby/moment.js";
import type { CopyName } from "../../../../shared/model/volumes/copy-name.js";
import type { Clock } from "../../../../shared/ports/clock.js";
import { silentLogger as logger } from "../../../../shared/ports/logger.js";
import { seededRandom } from "../../../../shared/ports/random.js";
import { systemClock } from "../../../../shared/ports/system-clock.js";
import { DEVICE_LINKS } from "../../../../worker/engine/core/pooled-options.js";
import { VolumeList } from "../../../../worker/engine/docker/volume-list.js";
import { runScript, withHostPrograms } from "../../../../worker/volumes/host-script.js";
import { hostVolumes } from "../../../../worker/volumes/host-volumes.js";
import type { HostPool } from "../../../../worker/volumes/pool/host-pool.js";
import { poolUnavailableReason } from "../../../../worker/volumes/pool/pool-support.js";
import type { VolumeCopies } from "../../../../worker/volumes/volume-copies.js";
import {
  HELPER_LABEL,
  POOL_HELPER_LABEL,
  VolumeEngine,
  volumeMount,
} from "../../../../worker/volumes/volume-engine.js";
import { VolumeHolds } from "../../../../worker/volumes/volume-holds.js";
import { FakeDisk } from "../../../fake-disk.js";
import { poolOn } from "../../../pool-on.js";
import { waitFor } from "../../../setup/wait-for.js";

export const NO_POOL = poolUnavailableReason();
export const signal = new AbortController().signal;

const PREFIX = `pool${process.pid}`;
let count = 0;

export function newCopy(): CopyName {
  return { name: `${PREFIX}-${++count}`, id: `id${String(count).padStart(6, "0")}${process.pid}` };
}

export class PoolHost {
  readonly docker: Docker;
  readonly client: EngineClient;
  readonly identity = {
    clusterId: PREFIX as ClusterId,
    nodeId: `${PREFIX}n${++count}` as NodeId,
    hostname: "host1",
  };
  readonly dataDir = mkdtempSync(join(tmpdir(), "skep-pool-"));
  readonly file = join(this.dataDir, "pool", "pool.btrfs");
  readonly disk = new FakeDisk(systemClock);
  readonly list: VolumeList;
  /** Moves the clock of the pool. */
  skippedMs = 0;
  pool!: HostPool;
  volumes!: ReturnType<typeof hostVolumes>;
  readonly #device: string | undefined;
  readonly #engine: VolumeEngine;
  readonly #links = new Set(existsSync(DEVICE_LINKS) ? readdirSync(DEVICE_LINKS) : []);
  #stop = (): Promise<void> => Promise.resolve();

  constructor(socketPath: string, device?: string) {
    this.docker = new Docker({ socketPath });
    this.client = new EngineClient(() => socketPath, systemClock);
    this.list = new VolumeList({ client: this.client, onChange: () => undefined, logger });
    this.#engine = new VolumeEngine(this.client, `${this.identity.nodeId}-user` as NodeId);
    this.#device = device;
    this.disk.totalBytes = GIB;
    this.disk.freeBytes = GIB;
    this.start();
  }

  get fileBytes(): number {
    return statSync(this.file).size;
  }

  get loopDevices(): string[] {
    if (!existsSync(this.file)) return [];
    const args = ["--associated", this.file, "--noheadings", "--output", "NAME"];
    return execFileSync("losetup", args, { encoding: "utf8" }).match(/loop\d+/g) ?? [];
  }

  /** Starts the parts as a new `skepd` does. */
  start(): void {
    const { client, dataDir, identity, list } = this;
    const clock: Clock = { ...systemClock, nowMs: () => systemClock.nowMs() + this.skippedMs };
    const host = { client, dataDir, identity, list, clock };
    this.pool = poolOn(this.disk, { ...host, device: this.#device });
    this.volumes = hostVolumes({
      ...host,
      pool: this.pool,
      holds: new VolumeHolds({ clock }),
      guard: this.disk.guard,
      isShutDown: () => false,
      random: seededRandom("pool"),
      logger,
    });
    const stopping = new AbortController();
    const running = this.pool.run(stopping.signal);
    this.#stop = () => {
      stopping.abort();
      return running;
    };
  }

  stop(): Promise<void> {
    return this.#stop();
  }

  order(order: Parameters<VolumeCopies["carryOut"]>[0]): Promise<void> {
    const connect = (): never => {
      throw new Error("the order needs no other host");
    };
    const source = { connect, offer: () => undefined, onProgress: () => undefined };
    return this.volumes.copies.carryOut(order, source, signal);
  }

  async create(script?: string): Promise<CopyName> {
    const copy = newCopy();
    await this.order({ kind: "create", copy, labels: { team: "blue" }, isPooled: true });
    if (script !== undefined) await this.inside(copy, script);
    return copy;
  }

  async clone(snapshot: SnapshotName): Promise<CopyName> {
    return (await this.cloneAll([snapshot]))[0]!;
  }

  async cloneAll(snapshots: readonly SnapshotName[]): Promise<CopyName[]> {
    const copies = snapshots.map((from) => ({ from, to: newCopy(), labels: {} }));
    await this.order({ kind: "clone", copies });
    return copies.map(({ to }) => to);
  }

  async take(copy: CopyName, previous?: SnapshotName, key = "data@db.1"): Promise<SnapshotName> {
    const wanted = { key, copyId: copy.id, newId: `s${++count}` };
    const [snapshot] = await this.pool.snapshots.take(
      [{ ...wanted, ...(previous && { previousId: previous.id }) }],
      signal,
    );
    return snapshot!;
  }

  async streamOf(snapshot: SnapshotName, parent?: SnapshotName): Promise<Buffer> {
    const stream = new PassThrough();
    const [chunks] = await Promise.all([
      stream.toArray(),
      this.pool.snapshots.send(snapshot, parent?.id, stream, signal),
    ]);
    return Buffer.concat(chunks as Buffer[]);
  }

  receive(snapshot: SnapshotName, bytes: Buffer): Promise<void> {
    return this.pool.snapshots.receive(snapshot, new PassThrough().end(bytes), signal);
  }

  /** Runs a script in a volume with this machine's programs. Further volumes are at `/1`, `/2` and so on. */
  async inside(copies: CopyName | readonly CopyName[], script: string): Promise<string> {
    const lines: string[] = [];
    const access = { Mounts: mountsOf(copies), CapAdd: ["SYS_ADMIN"] };
    const onLine = (line: string): void => {
      if (line !== "") lines.push(line);
    };
    const text = `set -e; cd /0; ${script}`;
    const { errors, status } = await runScript(
      this.#engine,
      { text, args: [], access, onLine },
      signal,
    );
    if (status !== 0) throw new Error(errors);
    return lines.join("\n");
  }

  /** Starts a container that runs such a script until the end of the test. */
  async startWriter(
    copies: CopyName | readonly CopyName[],
    script: string,
    CgroupParent?: string,
  ): Promise<Docker.Container> {
    const engine = new VolumeEngine(this.client, `${this.identity.nodeId}-user` as NodeId, {
      confiner: { cgroupParent: CgroupParent },
    });
    const config = withHostPrograms(["/bin/sh", "-ec", `cd /0; ${script}`], {
      Mounts: mountsOf(copies),
    });
    const writer = await engine.createHelper(config, signal);
    await writer.start(signal);
    return this.docker.getContainer(writer.id);
  }

  async helpers(): Promise<Docker.Container[]> {
    const label = [POOL_HELPER_LABEL, `${HELPER_LABEL}=${this.identity.nodeId}`];
    const found = await this.docker.listContainers({ all: true, filters: { label } });
    return found.map(({ Id }) => this.docker.getContainer(Id));
  }

  /** Runs a script at the top of the pool, as the helper sees it. */
  async inPool(script: string): Promise<string> {
    const [helper] = await this.helpers();
    const { Pid } = (await helper!.inspect()).State;
    const command = ["-t", String(Pid), "-m", "sh", "-ec", `cd /helper/pool; ${script}`];
    return execFileSync("nsenter", command, { encoding: "utf8" }).trim();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop();
    for (const { Id } of await this.#engine.helpers(signal)) await this.#engine.removeContainer(Id);
    for (const { Name } of (await this.docker.listVolumes({ filters: { name: [PREFIX] } }))
      .Volumes) {
      for (const { Id } of await this.#engine.containersWith(Name, signal))
        await this.#engine.removeContainer(Id);
      await this.#engine.removeVolume(Name);
    }
    // Each test thereby shows that the helper and the loop device go by themselves.
    await waitFor(async () => {
      const left = [...(await this.helpers()), ...this.loopDevices];
      if (left.length > 0) throw new Error("the pool is still attached");
    });
    rmSync(this.dataDir, { recursive: true });
    for (const name of existsSync(DEVICE_LINKS) ? readdirSync(DEVICE_LINKS) : [])
      if (!this.#links.has(name)) rmSync(join(DEVICE_LINKS, name));
  }
}

function mountsOf(copies: CopyName | readonly CopyName[]): Docker.MountSettings[] {
  return [copies].flat().map(({ name }, index) => volumeMount(name, `/${index}`, "write"));
}
