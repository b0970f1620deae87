/** The disks of a simulated swarm's hosts: which paths they have, and what their new volumes were given. */
import { NotFoundError, UnavailableError } from "../../shared/errors/cluster-error.js";
import type { NodeId } from "../../shared/model/ids.js";
import { nodeHostname } from "../../shared/model/node.js";
import type { NewVolume } from "../../shared/rpc/volumes-rpc.js";
import { TarReader } from "../../shared/tar/tar-reader.js";
import type { VolumesOfNodes } from "./api-fixture.js";
import type { SimulatedSwarm } from "./simulated-swarm.js";

export class SimulatedDisks implements VolumesOfNodes {
  swarm!: SimulatedSwarm;
  /** `n1:/srv/app` */
  readonly paths = new Set<string>();
  /** By the volume's name: its host, and the entries of its archive with their modes, or the imported path. */
  readonly filled = new Map<string, { host: string; content: string[] }>();
  /** Each import awaits this, and fails if it does. */
  duringImport: (path: string, signal: AbortSignal) => Promise<unknown> = () => Promise.resolve();

  read(): Promise<never> {
    return Promise.reject(new UnavailableError("these disks have no content"));
  }

  remove(): Promise<never> {
    return this.read();
  }

  write: VolumesOfNodes["write"] = async (nodeId, volume, archive) => {
    const content: string[] = [];
    const reader = new TarReader({
      entry: ({ mode, path }) => content.push(`${path} ${mode.toString(8)}`),
    });
    for await (const chunk of archive) reader.write(chunk);
    await this.#fill(nodeId, volume, content);
  };

  carryOut: VolumesOfNodes["carryOut"] = async (nodeId, order, { signal }) => {
    if (order.kind !== "find-path" && order.kind !== "import") return;
    const { path } = order;
    if (!this.paths.has(`${this.#hostOf(nodeId)}:${path}`)) throw new NotFoundError("path", path);
    if (order.kind !== "import") return;
    await this.duringImport(path, signal);
    await this.#fill(nodeId, order, [path]);
  };

  async #fill(nodeId: NodeId, { labels, name }: NewVolume, content: string[]): Promise<void> {
    const host = this.#hostOf(nodeId);
    this.filled.set(name, { host, content });
    const { VolumeDetails, Volumes } = this.swarm.api.store.committed.node(nodeId)!.description!;
    await this.swarm.report(host, {
      Volumes: { ...Volumes, [name]: "" },
      VolumeDetails: { ...VolumeDetails, [name]: { ID: `${host}${name}`, Labels: labels ?? {} } },
    });
  }

  #hostOf(nodeId: NodeId): string {
    return nodeHostname(this.swarm.api.store.committed.node(nodeId)!);
  }
}
