/** Services with what they run, publish and mount, grouped by stack. */
import type { VNode } from "preact";

import type { ServiceSummary } from "../../shared/docker-api/overview.js";
import { nextRunText } from "../../shared/model/schedule-text.js";
import { NATURAL_ORDER } from "../state/cluster.js";
import { serviceHealth } from "../state/health.js";
import { linkTo } from "../state/route.js";
import { formatTime, shortCommit } from "./format.js";
import { serviceLink } from "./object-lists.js";
import { Status } from "./status.js";
import { Table } from "./table.js";

/** A cell has at most this many lines. The page of the service shows all values. */
const LINES_MAX = 3;

export function stackLink(stack: string): VNode {
  return <a href={linkTo("stacks", stack)}>{stack}</a>;
}

/** @param services in the order of their names */
export function ServiceList({ services }: { readonly services: readonly ServiceSummary[] }): VNode {
  const inStacks = services
    .filter(({ Stack }) => Stack !== "")
    .sort((a, b) => NATURAL_ORDER.compare(a.Stack, b.Stack));
  const rows = [...inStacks, ...services.filter(({ Stack }) => Stack === "")];
  const groups = {
    of: ({ Stack }: ServiceSummary) => Stack,
    heading: (stack: string) => (stack === "" ? "Not in a stack" : <>Stack {stackLink(stack)}</>),
  };
  return (
    <Table
      label="services"
      rows={rows}
      groups={inStacks.length > 0 ? groups : undefined}
      columns={{
        Service: serviceLink,
        Health: (service) => <Status {...serviceHealth(service)} />,
        Running: ({ Desired, Running }) => `${Running}/${Desired}`,
        Mode: ({ Mode, Schedule }) =>
          Schedule ? `${Mode}, ${nextRunText(Schedule, formatTime)}` : Mode,
        Image: ({ Image }) => lines([Image.replace(/@.*/, "")]),
        Commit: ({ Commit }) => <code title={Commit}>{shortCommit(Commit)}</code>,
        Ports: ({ Ports }) => lines(Ports),
        Volumes: ({ Volumes }) => lines(Volumes.map(({ Source, Target }) => Source || Target)),
      }}
    />
  );
}

function lines(texts: readonly string[]): VNode {
  const shown = texts.length > LINES_MAX ? texts.slice(0, LINES_MAX - 1) : texts;
  return (
    <>
      {shown.map((text) => (
        <div class="wrapped">{text}</div>
      ))}
      {shown !== texts && <small>and {texts.length - shown.length} more</small>}
    </>
  );
}
