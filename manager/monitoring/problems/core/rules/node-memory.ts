/**
 * Finds the processes that were killed for lack of memory. A service is one problem, on however
 * many hosts it leaks.
 */
import { MIB } from "../../../../../shared/core/bytes.js";
import type { MemoryKill } from "../../../../../shared/docker-api/node-spec.js";
import type { TaskSpec } from "../../../../../shared/docker-api/task-spec.js";
import { isBackupHelper } from "../../../../../shared/model/backup.js";
import { isKeepalived } from "../../../../../shared/model/floating-address.js";
import type { ServiceId } from "../../../../../shared/model/ids.js";
import { isDown, nodeHostname } from "../../../../../shared/model/node.js";
import { isOneOff } from "../../../../../shared/model/one-off.js";
import { isRouter } from "../../../../../shared/model/router.js";
import { isJob, type Service, serviceName } from "../../../../../shared/model/service.js";
import { STACK_LABEL } from "../../../../../shared/model/stack.js";
import { localVolumes } from "../../../../../shared/model/volumes/local-volumes.js";
import type { StoreView } from "../../../../store/core/view.js";
import type { CoreFinding, RuleInput } from "../finding.js";
import { serviceSubject } from "./service-causes.js";

/** A kill has happened for certain, and nodes report it long enough to need no damping. */
const COMMON = { kind: "node.memory", severity: "warning", opensAfterMs: 0 } as const;
const MAX_NAMED_HOSTS = 3;
const MORE_MEMORY = "Give the host more memory, or move services to other hosts.";

interface HostKill extends MemoryKill {
  readonly host: string;
}

export function findMemoryKills({ view }: RuleInput): CoreFinding[] {
  const findings: CoreFinding[] = [];
  const byService = new Map<Service, HostKill[]>();
  for (const node of view.nodes()) {
    if (isDown(node)) continue;
    for (const kill of node.description?.Protection?.Kills ?? []) {
      const host = nodeHostname(node);
      if (kill.ServiceID === undefined) {
        findings.push(hostFinding(host));
        continue;
      }
      const service = view.service(kill.ServiceID as ServiceId);
      if (service === undefined || !canRecur(kill, service)) continue;
      byService.getOrInsert(service, []).push({ ...kill, host });
    }
  }
  for (const [service, kills] of byService) findings.push(serviceFinding(view, service, kills));
  return findings;
}

/** One-off tasks and backups report their own failures. */
function canRecur(kill: MemoryKill, { frame, revision }: Service): boolean {
  if (isOneOff(frame) || isBackupHelper(frame)) return false;
  return kill.Revision === revision && frame.Mode?.Replicated?.Replicas !== 0;
}

function hostFinding(host: string): CoreFinding {
  return {
    ...COMMON,
    subject: { Type: "node", Name: host },
    cause: `A build or a copy of a volume was killed, because ${host} ran out of memory`,
    remedy: MORE_MEMORY,
  };
}

function serviceFinding(
  view: StoreView,
  service: Service,
  kills: readonly HostKill[],
): CoreFinding {
  const name = serviceName(service.frame);
  const stack = service.frame.Labels?.[STACK_LABEL];
  const template = view.revision(service.id, service.revision)?.template ?? {};
  const common = { ...COMMON, ...serviceSubject(service) };
  const onFullHosts = kills.filter((kill) => kill.Limit === "host");
  if (onFullHosts.length > 0) {
    return {
      ...common,
      cause: `Processes of ${name} were killed, because ${hostsOf(onFullHosts)} ran out of memory`,
      remedy: fullHostRemedy(service, template),
    };
  }
  const limitMib = Math.ceil((template.Resources?.Limits?.MemoryBytes ?? 0) / MIB);
  const raisedLimit = `${2 * limitMib}M`;
  const inFile = stack === undefined ? "" : " Raise it in the Compose file, too.";
  return {
    ...common,
    cause: `Processes of ${name} were killed at its memory limit of ${limitMib} MiB, on ${hostsOf(kills)}`,
    remedy: `Unless it leaks, raise its limit with \`skep service update --limit-memory ${raisedLimit} ${name}\`.${inFile}`,
  };
}

/** A service with data is restarted instead of stopped, because others depend on it. */
function fullHostRemedy({ frame }: Service, template: TaskSpec): string {
  if (isRouter(frame) || isKeepalived(frame)) return MORE_MEMORY;
  const name = serviceName(frame);
  const cure = "Deploy a version that needs less memory, or give the hosts more.";
  if (isJob(frame)) return cure;
  if (localVolumes(template).length > 0 || frame.Mode?.Replicated === undefined)
    return `${cure} Until then, \`skep service update --force ${name}\` restarts it and frees its memory.`;
  return `${cure} Until then, \`skep service scale ${name}=0\` stops it.`;
}

function hostsOf(kills: readonly HostKill[]): string {
  const hosts = [...new Set(kills.map(({ host }) => host))].sort();
  return hosts.length > MAX_NAMED_HOSTS ? `${hosts.length} hosts` : hosts.join(", ");
}
