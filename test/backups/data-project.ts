/** The project `myshop` in a simulated swarm whose nodes have disks and pools, for tests of what its releases do with data. */
import { onTestFinished } from "vitest";

import { grantorOfTerm } from "../../manager/features/volumes/leases/leader-grantor.js";
import { volumeOperationKeeper } from "../../manager/features/volumes/operations/volume-operations.js";
import { runLoops } from "../../manager/leader/loops/control-loop.js";
import { runningOperations } from "../../manager/leader/operations/core/read-operations.js";
import { allOperations } from "../../manager/scheduling/volumes/core/lookup/read-volumes.js";
import type { Transaction } from "../../manager/store/store-access.js";
import { newId } from "../../shared/model/ids.js";
import type { Node } from "../../shared/model/node.js";
import { nodeHostname } from "../../shared/model/node.js";
import { serviceName } from "../../shared/model/service.js";
import { canonicalText } from "../../shared/model/stable-hash.js";
import type { Task } from "../../shared/model/task.js";
import { isTerminal } from "../../shared/model/task-state.js";
import { seededRandom } from "../../shared/ports/random.js";
import { testLogger } from "../setup/bug-watch.js";
import { ReleasedProject } from "../setup/released-project.js";
import type { SkepRun } from "../setup/run-skep.js";
import { ScriptedPorts, withoutIds } from "./scripted-ports.js";

export class DataProject {
  readonly shop: ReleasedProject;
  readonly ports: ScriptedPorts;
  /** Called when a container of this image starts, or ends. */
  readonly onStart = new Map<string, () => void>();
  readonly onEnd = new Map<string, () => void>();
  readonly #random = seededRandom("data");
  #term = new AbortController();

  private constructor(shop: ReleasedProject, ports: ScriptedPorts) {
    this.shop = shop;
    this.ports = ports;
  }

  /** The calls of `ports` also have a line for each start and end of a container, such as `start db:2 on n1`. */
  static async start(): Promise<DataProject> {
    const ports = new ScriptedPorts();
    const project = new DataProject(await ReleasedProject.start({ volumes: ports }), ports);
    const { store } = project.shop.swarm.api;
    ports.onChange = () => queueMicrotask(() => void store.update((tx) => project.#report(tx)));
    store.watch(({ events }) => {
      for (const event of events)
        if (event.type === "task" && event.after) project.#logTask(event.before, event.after);
      if (events.some(({ type }) => type === "node")) ports.onChange();
    });
    await store.update((tx) => project.#report(tx));
    for (const name of ["n1", "n2"]) await project.shop.swarm.report(name, { Pool: {} });
    await project.elect();
    onTestFinished(async () => {
      project.#term.abort();
      await project.shop[Symbol.asyncDispose]();
    });
    return project;
  }

  /** `HOST NAME=TEXT` */
  get disks(): string[] {
    return this.ports.disks
      .map(({ name, node, text }) =>
        withoutIds(`${this.#hostname(node)} ${name.replace("myshop_", "")}=${text}`),
      )
      .sort();
  }

  /** The starts and ends of containers, and the snapshots, since the last look. */
  takeEvents(): string[] {
    return this.ports.calls
      .splice(0)
      .filter((call) => /^(start|end|snapshot) /.test(call))
      .map((call) => call.replace(/\w+$/, (id) => this.#hostname(id)));
  }

  /** Writes to all volumes that tasks can mount. */
  write(text: string): void {
    for (const disk of this.ports.disks) if (!disk.name.includes(".")) disk.text = text;
  }

  /** Replaces the keepers of deployments and of operations on volumes, as a change of leader does. */
  async elect(): Promise<void> {
    this.#term.abort(new Error("deposed"));
    this.#term = new AbortController();
    const { ports } = this;
    const { api, clock } = this.shop.swarm;
    const context = { store: api.store, clock, logger: testLogger };
    const nodes = {
      nodes: ports,
      rooms: ports.rooms,
      storage: ports,
      leases: grantorOfTerm(context),
    };
    const keeper = volumeOperationKeeper({ ...context, ...nodes, random: this.#random });
    void runLoops([keeper], context, this.#term.signal);
    await api.leader.restart();
  }

  /**
   * Deploys, and changes the leader in the command that brings the deployment, its undo or an operation on volumes to
   * its `step`th position.
   */
  async deployWithElection(
    compose: string,
    step: number,
  ): Promise<SkepRun & { readonly wasElected: boolean }> {
    let former = this.#position();
    let count = 0;
    this.shop.swarm.api.store.watch(() => {
      const position = this.#position();
      if (position !== former && ++count === step) queueMicrotask(() => void this.elect());
      former = position;
    });
    const run = await this.shop.deploy(compose);
    return { ...run, wasElected: count >= step };
  }

  #position(): string {
    const { state } = this.shop;
    const deployments = runningOperations(state, "deploy", "rollback").map(
      ({ deployment }) => deployment,
    );
    const operations = allOperations(state).map(
      ({ attempts: _attempts, step: _step, progress: _progress, ...rest }) => rest,
    );
    return canonicalText([deployments, operations]);
  }

  #hostname(nodeId: string): string {
    const node = this.shop.state.nodes().find(({ id }) => id === nodeId);
    return node === undefined ? nodeId : nodeHostname(node);
  }

  #logTask(before: Task | undefined, { nodeId, revision, serviceId, status }: Task): void {
    const { state } = this.shop;
    const service = state.service(serviceId);
    if (service === undefined || serviceName(service.frame).startsWith("image-check")) return;
    const image =
      state.revision(serviceId, revision)?.template.ContainerSpec?.Image?.replace(":latest", "") ??
      "";
    const wasUp = ["starting", "running"].includes(before?.status.state ?? "");
    if (wasUp && isTerminal(status.state)) {
      this.ports.calls.push(`end ${image} on ${nodeId}`);
      this.onEnd.get(image)?.();
    }
    if (wasUp || !["starting", "running"].includes(status.state)) return;
    this.ports.calls.push(`start ${image} on ${nodeId}`);
    this.onStart.get(image)?.();
  }

  /** The simulated hosts create a volume by its name alone. It gets a disk here, and the disks are reported. */
  #report(tx: Transaction): void {
    for (const node of tx.view.nodes()) {
      const { Volumes: named = {}, VolumeDetails: detailed = {} } = node.description ?? {};
      for (const [name, slot] of Object.entries(named))
        if (!Object.hasOwn(detailed, name) && !this.ports.find(node.id, name))
          this.ports.disks.push({
            node: node.id,
            id: newId(this.#random),
            name,
            text: "",
            labels: { "skep.slot": slot },
          });
      const description = { ...node.description, ...this.#describe(node) };
      if (canonicalText(description) !== canonicalText(node.description))
        tx.apply({ kind: "observe-node", nodeId: node.id, status: node.status, description });
    }
  }

  #describe({ id: nodeId }: Node): Node["description"] {
    const own = this.ports.disks.filter(({ node }) => node === nodeId);
    const restored = own.filter(({ labels }) => labels["skep.restored"] !== undefined);
    return {
      Volumes: Object.fromEntries(own.map(({ labels, name }) => [name, labels["skep.slot"] ?? ""])),
      RestoredVolumes: Object.fromEntries(
        restored.map(({ labels, name }) => [name, labels["skep.restored"] ?? ""]),
      ),
      VolumeDetails: Object.fromEntries(
        own.map(({ id, isPooled, labels, name }) => [
          name,
          { ID: id, Labels: labels, Options: {}, ...(isPooled && { Pooled: true }) },
        ]),
      ),
    };
  }
}
