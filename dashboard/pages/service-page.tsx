/** One service. */
import type { FunctionComponent, VNode } from "preact";

import type { ServiceSummary } from "../../shared/docker-api/overview.js";
import { nextRunText } from "../../shared/model/schedule-text.js";
import { ServiceActions } from "../actions/service-actions.js";
import { jsonOf } from "../api/requests.js";
import { usePolled } from "../api/use-api.js";
import { Backups } from "../parts/backup-list.js";
import { Canaries } from "../parts/canaries.js";
import { FailedCheck, Failure } from "../parts/failure.js";
import { formatTime } from "../parts/format.js";
import { Logs } from "../parts/logs.js";
import { TaskList } from "../parts/object-lists.js";
import { Waiting } from "../parts/plan.js";
import { Routes } from "../parts/route-list.js";
import { Runs } from "../parts/runs.js";
import { stackLink } from "../parts/service-list.js";
import { ErrorNotice, Status } from "../parts/status.js";
import { Tabs } from "../parts/tabs.js";
import { UsagePlots } from "../parts/usage-plots.js";
import { Volumes } from "../parts/volume-list.js";
import { Waterfall } from "../parts/waterfall.js";
import type { ClusterProps } from "../state/cluster.js";
import { serviceHealth } from "../state/health.js";
import { Revisions } from "./revisions.js";

const TABS = { "": "Tasks", update: "Last update", revisions: "Revisions", logs: "Logs" };
/** Each explanation is a dry run on the leader. */
const EXPLAIN_EVERY_MS = 3_000;
/** A feature adds a section to this page with a file of this name in its directory. */
const SECTIONS_OF_FEATURES = import.meta.glob<FunctionComponent<{ serviceId: string }>>(
  "../*/service-section.tsx",
  { import: "ServiceSection", eager: true },
);

interface ServicePageProps extends ClusterProps {
  readonly service: ServiceSummary;
  readonly tab: string;
}

export function ServicePage({ cluster, service, tab }: ServicePageProps): VNode {
  const { Desired, ID, Mode, Name, Revision, Running, Schedule } = service;
  const health = serviceHealth(service);
  // A task that crashes is running for a moment each time.
  const needsExplanation =
    health.tone !== "good" ||
    cluster.tasksOf(ID).some(({ State }) => State === "failed" || State === "rejected");
  return (
    <>
      <div class="row title">
        <h1>{Name}</h1>
        <Status {...health} />
        {cluster.permits("operator") && <ServiceActions service={service} />}
      </div>
      <div class="figures">
        <div class="card figure">
          Running <b>{`${Running}/${Desired}`}</b>
          <small>{`${Mode}, revision ${Revision}`}</small>
        </div>
        <UsagePlots query={{ service: ID }} />
      </div>
      <Facts {...service} />
      {Object.values(SECTIONS_OF_FEATURES).map((Section) => (
        <Section serviceId={ID} />
      ))}
      <Routes serviceIds={[ID]} />
      <Volumes service={Name} />
      <Backups serviceId={ID} />
      {Schedule && <Runs cluster={cluster} runs={Schedule.Runs} />}
      <Tabs label="Views of the service" base={["services", Name]} tabs={TABS} current={tab} />
      {tab === "" && needsExplanation && <Explanation {...service} />}
      {tab === "" && <TaskList cluster={cluster} tasks={cluster.tasksOf(ID)} />}
      {tab === "update" && <Waterfall cluster={cluster} service={service} />}
      {tab === "revisions" && <Revisions cluster={cluster} service={service} />}
      {tab === "logs" && <Logs cluster={cluster} kind="service" id={ID} />}
    </>
  );
}

function Facts({ Commit, Image, Ports, Schedule, Stack, Volumes }: ServiceSummary): VNode {
  const facts = {
    Stack: Stack === "" ? [] : [stackLink(Stack)],
    Schedule: Schedule ? [Schedule.Schedule, nextRunText(Schedule, formatTime)] : [],
    Image: [Image],
    Commit: Commit === "" ? [] : [<code>{Commit}</code>],
    Ports,
    Volumes: Volumes.map(
      ({ ReadOnly, Source, Target }) =>
        `${Source || "anonymous"} at ${Target}${ReadOnly ? ", read-only" : ""}`,
    ),
  };
  return (
    <dl class="card facts">
      {Object.entries(facts)
        .filter(([, values]) => values.length > 0)
        .map(([name, values]) => (
          <>
            <dt>{name}</dt>
            {values.map((value) => (
              <dd>{value}</dd>
            ))}
          </>
        ))}
    </dl>
  );
}

function Explanation({ ID, Version }: ServiceSummary): VNode {
  const { error, value } = usePolled(
    jsonOf("GET /skep/v1/services/:id/explain", { id: ID }),
    EXPLAIN_EVERY_MS,
    Version,
  );
  const starting = value?.Failure
    ? undefined
    : value?.Tasks.find(({ State }) => State === "starting");
  return (
    <>
      <ErrorNotice text={error} />
      {value?.Circumstances.map((text) => (
        <p>{text}</p>
      ))}
      {value?.Canaries && <Canaries status={value.Canaries} />}
      {value?.Waiting.map((waiting) => (
        <Waiting {...waiting} />
      ))}
      {value?.Failure && <Failure failure={value.Failure} />}
      {starting && <FailedCheck key={starting.ID} ID={starting.ID} Name={starting.Name} />}
    </>
  );
}
