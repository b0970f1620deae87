/**
 * Creates the containers of a service without Skep, with the same request bodies that an agent
 * sends.
 */
import { completeServiceSpec } from "../shared/docker-api/defaults.js";
import type { ServiceSpec } from "../shared/docker-api/service-spec.js";
import {
  type ClusterId,
  newId,
  type NodeId,
  type ServiceId,
  type TaskId,
} from "../shared/model/ids.js";
import { systemRandom } from "../shared/ports/system-random.js";
import { placeholderValues } from "../shared/template/core/placeholders.js";
import { containerConfig } from "../worker/engine/docker/container-config.js";
import { taskLabels } from "../worker/engine/docker/container-labels.js";
import type { EngineIdentity, TaskRun } from "../worker/engine/engine.js";
import type { EngineCalls } from "./engine-calls.js";
import { inParallel, numbers } from "./in-parallel.js";

export class RawContainers {
  readonly #engine: EngineCalls;
  readonly #random = systemRandom();
  readonly #serviceId = newId<ServiceId>(this.#random);
  /** Random ids, so that no agent manages these containers. */
  readonly #identity: EngineIdentity = {
    clusterId: newId<ClusterId>(this.#random),
    nodeId: newId<NodeId>(this.#random),
    hostname: "bench",
  };

  constructor(engine: EngineCalls) {
    this.#engine = engine;
  }

  /** Creates and starts each container, `concurrency` at a time. */
  async create(spec: ServiceSpec, replicas: number, concurrency: number): Promise<void> {
    await inParallel(numbers(replicas), concurrency, (index) => this.run(spec, index + 1));
  }

  /**
   * @param replaced a container that is stopped while the new one is created
   * @returns the id of the started container
   */
  async run(spec: ServiceSpec, slot: number, replaced?: string): Promise<string> {
    const { name, body } = this.#request(spec, slot);
    const [{ Id }] = await Promise.all([
      this.#engine.call<{ Id: string }>("POST", `/containers/create?name=${name}`, body),
      replaced && this.#engine.call("POST", `/containers/${replaced}/stop`),
    ]);
    await this.#engine.call("POST", `/containers/${Id}/start`);
    return Id;
  }

  async remove(id: string): Promise<void> {
    await this.#engine.call("DELETE", `/containers/${id}?force=true`);
  }

  #request(spec: ServiceSpec, slot: number): { readonly name: string; readonly body: object } {
    const { TaskTemplate: template } = completeServiceSpec(spec);
    const serviceId = this.#serviceId;
    const run: TaskRun = {
      taskId: newId<TaskId>(this.#random),
      serviceId,
      slot,
      hostPorts: [],
      template: {
        serviceId,
        revision: 1,
        serviceName: spec.Name ?? "",
        serviceLabels: {},
        template,
      },
    };
    const values = placeholderValues(run, this.#identity, {});
    const { Name: name } = values.Task;
    const labels = taskLabels(run, this.#identity, name);
    return { name, body: containerConfig({ spec: template, hostPorts: [], values, labels }) };
  }
}
