/** Finds the stacks whose deployment or rollback a fault has cut short, such as a missing host. */
import type { Release } from "../../../../../shared/docker-api/release.js";
import { isMigration } from "../../../../../shared/model/migration.js";
import { goesBack } from "../../../../../shared/model/release.js";
import { type Service, serviceName } from "../../../../../shared/model/service.js";
import { shortName } from "../../../../../shared/model/stack.js";
import type { OutsideCause } from "../../../../../shared/records/deployment.js";
import type { Finding, RuleInput } from "../../../../monitoring/problems/core/finding.js";
import type { StoreView } from "../../../../store/core/view.js";
import { listRecords } from "../../../../store/records/core/read-records.js";
import { hasVersionOf, releaseRecords } from "../../../../store/records/core/read-releases.js";
import { awaitedHost } from "../../deployments/core/lost-hosts.js";
import { undoTarget } from "../../releases/core/history.js";
import { mayHaveMigrated, waitsToMigrate } from "../../releases/core/migrations.js";

type Texts = Pick<Finding, "cause" | "remedy">;

export function findUnfinishedReleases({ view }: RuleInput): Finding<"release.unfinished">[] {
  const findings: Finding<"release.unfinished">[] = [];
  for (const { facts } of listRecords(view, "release")) {
    const { release, unfinished } = facts;
    if (unfinished === undefined) continue;
    const { Number: number, Stack: stack } = release;
    const history = releaseRecords(view, stack)
      .map((record) => record.facts)
      .filter((entry) => entry.release.Number <= number || entry.release.Outcome !== "found");
    const unjudged = unfinished.services
      .map((name) => view.serviceByName(name))
      .filter((service) => service !== undefined)
      .filter((service) => hasVersionOf(release, service));
    if (history.at(-1)?.release.Number !== number || unjudged.length === 0) continue;
    const former = undoTarget(history);
    findings.push({
      kind: "release.unfinished",
      subject: { Type: "stack", Name: stack },
      stacks: [stack],
      severity: "warning",
      ...("host" in unfinished
        ? describeWait(view, release, unfinished.host, unjudged, former)
        : describeFailure(view, release, unfinished.cause, unjudged, former)),
      opensAfterMs: 0,
      closesAfterMs: 0,
    });
  }
  return findings;
}

function describeFailure(
  view: StoreView,
  release: Release,
  { reason, remedy: condition }: OutsideCause,
  unjudged: readonly Service[],
  former: Release | undefined,
): Texts {
  const { Number: number, RollbackOf: target = 0, Stack: stack } = release;
  const cause = `Release ${number} of ${stack} has not finished, because ${reason}`;
  if (goesBack(release)) {
    const flag = release.OffersSnapshot === true ? " --restore-data" : "";
    const repeat = `Once ${condition}, repeat the rollback: \`skep rollback${flag} -p ${stack} ${target}\`.`;
    return { cause, remedy: release.Data === undefined ? repeat : `${release.Data} ${repeat}` };
  }
  const advice = adviseFinishOrUndo(condition, former);
  const migrations = unjudged.filter(({ frame }) => mayHaveMigrated(view, serviceName(frame)));
  if (migrations.length === 0) return { cause, remedy: advice };
  return {
    cause,
    remedy: `Check whether ${namesOf(stack, migrations)} has changed the data. ${advice}`,
  };
}

function describeWait(
  view: StoreView,
  { Number: number, Stack: stack }: Release,
  host: string,
  unjudged: readonly Service[],
  former: Release | undefined,
): Texts {
  const servers = unjudged.filter((service) => !isMigration(service));
  const consequences = [
    ...unjudged.filter(isMigration).map((service) => describeMigration(view, stack, service)),
    ...(servers.length > 0 ? [`its changes to ${namesOf(stack, servers)} are not watched`] : []),
  ];
  const waiting = servers.filter((service) => awaitedHost(view, service) !== undefined);
  const advice = adviseFinishOrUndo(`${host} is back`, former);
  return {
    cause: `Release ${number} of ${stack} ended while it waited for host ${host}, so ${consequences.join(", and ")}`,
    remedy:
      former === undefined || waiting.length === 0
        ? advice
        : `${advice} The rollback restores ${namesOf(stack, waiting)} at once, but then waits for ${host}, and fails if that stays down.`,
  };
}

function describeMigration(view: StoreView, stack: string, service: Service): string {
  const when = waitsToMigrate(view, service, 0)
    ? "runs when that host returns"
    : "has started later";
  return `its migration ${namesOf(stack, [service])} ${when}, under the former version`;
}

function namesOf(stack: string, services: readonly Service[]): string {
  return services.map(({ frame }) => shortName(stack, serviceName(frame))).join(", ");
}

/** @param condition completes "Once" */
function adviseFinishOrUndo(condition: string, former: Release | undefined): string {
  const finish = `Once ${condition}, repeat the deployment, which finishes the release and watches it.`;
  if (former === undefined) return finish;
  return `${finish} If the former images can read the present data, you can undo it instead: \`skep rollback -p ${former.Stack} ${former.Number}\`.`;
}
