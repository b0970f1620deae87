/** The temporary service of a one-off task: a service's template, without all that brings it traffic or restarts it. */
import type { Mount } from "../../../../shared/docker-api/mount.js";
import type { OneOffRequest } from "../../../../shared/docker-api/one-off.js";
import type { ServiceSpec } from "../../../../shared/docker-api/service-spec.js";
import type { TaskSpec } from "../../../../shared/docker-api/task-spec.js";
import { InvalidArgumentError } from "../../../../shared/errors/cluster-error.js";
import type { ServiceId } from "../../../../shared/model/ids.js";
import { ONE_OFF_LABEL, ONE_OFF_STACK_LABEL } from "../../../../shared/model/one-off.js";
import { isAddressJob } from "../../../../shared/model/schedule.js";
import { isGlobal, isJob } from "../../../../shared/model/service.js";
import { serviceNameProblem } from "../../../../shared/model/service-name.js";
import { localVolumes } from "../../../../shared/model/volumes/local-volumes.js";
import { withCurrentFiles } from "../../../api/lookup/core/file-kind.js";
import { routerVariables } from "../../../orchestration/orchestrator/core/address-environment.js";
import { namesOfSlot } from "../../../scheduling/volumes/core/lookup/volume-users.js";
import type { VolumeUser } from "../../../scheduling/volumes/core/model/mounts.js";
import { isAvailable } from "../../../scheduling/volumes/core/placement/slot-placement.js";
import type { StoreView } from "../../../store/core/view.js";
import { factsOfRequestedRun } from "../../routes/address-jobs/core/plan-address-job.js";

/** The service's name and the random part have these lengths. With `-run-` between them, they fill the 63 characters of a name. */
const PREFIX_LENGTH = 52;
const RANDOM_LENGTH = 6;

/** A one-off task gets none of these labels, because they would bring it traffic. Traefik, too, finds containers by their labels. */
const TRAFFIC_LABEL = /^(?:skep\.ready|skep\.primary|traefik)\b/;

/** Chooses the slot whose volumes the one-off task gets. The result is undefined if the service is not deployed. */
export function sourceSlot(view: StoreView, name: string): VolumeUser | undefined {
  const service = view.serviceByName(name);
  if (service === undefined) return undefined;
  const tasks = view.tasksOfService(service.id).filter(({ desired }) => desired !== "remove");
  const slot = isGlobal(service)
    ? tasks.find(({ nodeId }) => isAvailable(nodeId && view.node(nodeId)))?.nodeId
    : tasks.toSorted((a, b) => a.slot - b.slot)[0]?.slot;
  return { service, slot: slot ?? 1 };
}

/** @throws InvalidArgumentError; FailedPreconditionError for an address job without addresses */
export function oneOffSpec(
  view: StoreView,
  id: ServiceId,
  { Name, Service: name = "", Stack, TaskTemplate = {} }: OneOffRequest,
  source: VolumeUser | undefined,
): ServiceSpec {
  const problem = serviceNameProblem(name);
  if (problem !== undefined) throw new InvalidArgumentError(`Service: ${problem}`);
  const template = source === undefined ? TaskTemplate : asInSlot(view, TaskTemplate, source);
  const { ContainerSpec = {}, Networks = [], Resources = {} } = template;
  // The host name is dropped, because the cluster's DNS would answer for it.
  const { Hostname: _hostname, Labels = {}, ...container } = ContainerSpec;
  const labels = Object.entries(Labels).filter(([key]) => !TRAFFIC_LABEL.test(key));
  // The node with the volumes may have no room for a second task of the service's size.
  const { MemoryBytes: _memory, NanoCPUs: _cpus, ...Reservations } = Resources.Reservations ?? {};
  return {
    Name: Name || `${name.slice(0, PREFIX_LENGTH)}-run-${id.slice(0, RANDOM_LENGTH)}`,
    Labels: { [ONE_OFF_LABEL]: name, ...(Stack && { [ONE_OFF_STACK_LABEL]: Stack }) },
    Mode: { ReplicatedJob: { MaxConcurrent: 1, TotalCompletions: 1 } },
    EndpointSpec: { Mode: "dnsrr" },
    TaskTemplate: {
      ...template,
      ContainerSpec: {
        ...container,
        Labels: { ...Object.fromEntries(labels), [ONE_OFF_LABEL]: name },
        Healthcheck: { Test: ["NONE"] },
      },
      Networks: Networks.map(({ Aliases: _aliases, ...network }) => network),
      Resources: { ...Resources, Reservations },
      RestartPolicy: { Condition: "none" },
    },
  };
}

/** Gives a template the volumes, the files and the routers' addresses that the slot's next task would get. */
function asInSlot(view: StoreView, template: TaskSpec, source: VolumeUser): TaskSpec {
  const { frame, revision } = source.service;
  const named = (mount: Mount): Mount => {
    const written = localVolumes({ ContainerSpec: { Mounts: [mount] } });
    const [Source] = namesOfSlot(view, source, revision, written);
    return Source === undefined ? mount : { ...mount, Source };
  };
  // A rotation leaves a job alone, until it runs again.
  const { ContainerSpec = {} } = isJob(frame) ? withCurrentFiles(view, template) : template;
  const Mounts = (ContainerSpec.Mounts ?? []).map(named);
  if (!isAddressJob(frame)) return { ...template, ContainerSpec: { ...ContainerSpec, Mounts } };
  const { wanted } = factsOfRequestedRun(view, source.service);
  const Env = [...routerVariables(wanted), ...(ContainerSpec.Env ?? [])];
  return { ...template, ContainerSpec: { ...ContainerSpec, Env, Mounts } };
}
