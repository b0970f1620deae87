/** The service of a benchmark as a job of Nomad. */
import type { ServiceSpec } from "../../shared/docker-api/service-spec.js";

/** With Nomad's default reservations, thirty tasks do not fit on a small machine. */
const RESOURCES = { CPU: 20, MemoryMB: 32 };

/** Translates only the fields that the benchmarks use. */
export function jobOf(spec: ServiceSpec): object {
  const { Command = [], Image, Labels = {} } = spec.TaskTemplate?.ContainerSpec ?? {};
  const ports = (spec.EndpointSpec?.Ports ?? []).map(({ TargetPort: To }) => ({
    Label: `port${String(To)}`,
    To,
  }));
  const Config = {
    image: Image,
    entrypoint: Command,
    labels: [Labels],
    ports: ports.map(({ Label }) => Label),
  };
  const group = {
    Name: "tasks",
    Count: spec.Mode?.Replicated?.Replicas,
    // Nomad would fill one host after the other.
    Spreads: [{ Attribute: "${node.unique.id}", Weight: 100 }],
    // Skep and Docker Swarm go on as soon as a task runs. Nomad would wait 10 s after each.
    Update: {
      MaxParallel: spec.UpdateConfig?.Parallelism,
      HealthCheck: "task_states",
      MinHealthyTime: 0,
    },
    Networks: ports.length === 0 ? [] : [{ DynamicPorts: ports }],
    Tasks: [
      { Name: "task", Driver: "docker", Config, KillSignal: "SIGKILL", Resources: RESOURCES },
    ],
  };
  return { ID: spec.Name, Type: "service", TaskGroups: [group] };
}
