/** Finds the services that cannot follow their load. The autoscaler has already damped its verdicts. */
import { MINUTE_MS } from "../../../../shared/core/time.js";
import { autoscaleSettings } from "../../../../shared/features/autoscaling/core/settings.js";
import { replicaCount, type ScalingLimit } from "../../../../shared/model/scaling.js";
import { type Service, serviceName } from "../../../../shared/model/service.js";
import { STACK_LABEL } from "../../../../shared/model/stack.js";
import type { Finding, RuleInput } from "../../../monitoring/problems/core/finding.js";
import { changeGraceMs } from "../../../monitoring/problems/core/rules/failing-tasks.js";
import {
  dependencyCauses,
  serviceSubject,
  taskCauses,
} from "../../../monitoring/problems/core/rules/service-causes.js";

/** A maximum is meant to cut off short peaks, such as a batch of jobs. */
const AT_MAXIMUM_MS = 5 * MINUTE_MS;

export function findScalingLimits({ view }: RuleInput): Finding<"service.scaling">[] {
  const findings: Finding<"service.scaling">[] = [];
  for (const service of view.services()) {
    const limit = service.scaling?.limit;
    const settings = limit && autoscaleSettings(service.frame);
    if (limit === undefined || settings === undefined) continue;
    const isAtMaximum = limit.cause === "maximum";
    if (isAtMaximum && replicaCount(service.frame) < settings.max) continue;
    findings.push({
      kind: "service.scaling",
      ...serviceSubject(service),
      severity: "warning",
      ...describeLimit(service, limit, settings.max),
      opensAfterMs: Math.max(isAtMaximum ? AT_MAXIMUM_MS : 0, changeGraceMs(view, service)),
      // Requests and jobs pile up while the database is away, and more replicas would not help.
      causedBy: [...taskCauses(serviceName(service.frame)), ...dependencyCauses(view, service)],
      outlastsCause: true,
    });
  }
  return findings;
}

function describeLimit(
  { frame }: Service,
  { cause, detail }: ScalingLimit,
  max: number,
): Pick<Finding, "cause" | "remedy"> {
  const name = serviceName(frame);
  const addHost = "Add a host with `skep cluster add HOST`";
  switch (cause) {
    case "maximum": {
      const raisedMax = 2 * max;
      const inFile = frame.Labels?.[STACK_LABEL] === undefined ? "" : ", and in its Compose file";
      return {
        cause: `Service ${name} stays at its maximum of ${max}, and its load needs more replicas`,
        remedy: `Raise the maximum with \`skep service update --autoscale-max ${raisedMax} ${name}\`${inFile}. \`skep service explain ${name}\` shows the load.`,
      };
    }
    case "room":
      return {
        cause: `Service ${name} needs more replicas for its load, and they find no room: ${detail}`,
        remedy: `${addHost}, or let the service ask for less. It then grows by itself.`,
      };
    case "cpu":
      return {
        cause: `Service ${name} is overloaded, and more replicas would not help: ${detail}`,
        remedy: `${addHost}, or give the hosts more CPUs. \`skep top\` shows what uses them.`,
      };
    case "measurement":
      return {
        cause: `Service ${name} does not scale, because its load is unknown: ${detail}`,
        remedy: `Correct the command, or repair or upgrade the host. \`skep service explain ${name}\` shows the last attempt.`,
      };
  }
}
