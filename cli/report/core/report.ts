/** The report of a demonstration or a drill: one HTML file without scripts, with the timelines of all runs. */
import { answered, failed, type Table } from "./figure-table.js";
import { describeIncident, type Recording } from "./recording.js";

const WIDTH = 560;
const LANE = { height: 44, gap: 26 };
const BARS_MAX = 140;
const BAR_STEP_MS = 200;
const STYLE = `:root { color-scheme: light dark; font: 15px/1.45 system-ui, sans-serif }
body { max-width: 1180px; margin: 20px auto; padding: 0 16px }
table + table { margin-top: 24px } td:first-child, li { overflow-wrap: anywhere }
table { border-collapse: collapse } td, th { padding: 3px 0 3px 28px; border-bottom: 1px solid #8884; text-align: right }
tr > :first-child { padding-left: 0; text-align: left }
.run { display: flex; flex-wrap: wrap; gap: 0 40px } section { flex: 1 1 380px; max-width: 760px }
svg { overflow: visible } text { fill: currentColor; font-size: 12px } ul { padding-left: 18px }`;

export interface ReportText {
  readonly title: string;
  readonly setting: string;
  readonly lists?: readonly { readonly heading: string; readonly items: readonly string[] }[];
  readonly tables: readonly Table[];
}

export function reportPage(
  { lists = [], setting, tables, title }: ReportText,
  runs: readonly Recording[],
): string {
  const systems = [...new Set(runs.map(({ system }) => system))].map((name) =>
    runs.filter(({ system }) => system === name),
  );
  // All timelines have one scale, so that they can be compared.
  const spanMs = Math.max(...runs.map(({ fromMs, untilMs }) => untilMs - fromMs));
  const timelines = (systems[0] ?? []).map((_, index, { length }) => {
    const sections = systems
      .map((own) => own[index])
      .filter((found) => found !== undefined)
      .map((run) => section(run, length > 1 ? `, run ${index + 1}` : "", spanMs));
    return `<div class="run">${sections.join("")}</div>`;
  });
  const texts = lists.map(
    ({ heading, items }) =>
      `${tag("h2", heading)}<ul>${items.map((item) => tag("li", item)).join("")}</ul>`,
  );
  return `<!doctype html><html lang="en"><meta charset="utf-8"><meta name="viewport" content="width=device-width">
${tag("title", title)}<style>${STYLE}</style>
<main>${tag("h1", title)}${tag("p", setting)}${texts.join("\n")}
${tables.map(table).join("\n")}
${timelines.join("\n")}</main></html>
`;
}

function table(rows: Table): string {
  const row = (cells: readonly string[], index: number): string =>
    `<tr>${cells.map((cell) => tag(index === 0 && cell !== "" ? "th" : "td", cell)).join("")}</tr>`;
  return `<table>${rows.map(row).join("\n")}</table>`;
}

function section(run: Recording, suffix: string, spanMs: number): string {
  const seconds = (atMs: number): string => ((atMs - run.fromMs) / 1000).toFixed(1);
  const incidents = run.incidents.map((incident) =>
    tag(
      "li",
      `${seconds(incident.atMs)} to ${seconds(incident.untilMs)} s: ${describeIncident(incident)}`,
    ),
  );
  return `<section>${tag("h2", run.system + suffix)}${plot(run, spanMs)}<ul>${incidents.join("")}</ul></section>`;
}

function plot(run: Recording, spanMs: number): string {
  const x = (afterMs: number): string => ((WIDTH * afterMs) / spanMs).toFixed(1);
  const barMs = BAR_STEP_MS * Math.ceil(spanMs / BARS_MAX / BAR_STEP_MS);
  const lanes = lanesOf(run, barMs);
  const bottom = lanes.length * (LANE.gap + LANE.height);
  const shades = run.incidents.map(
    ({ atMs, untilMs }) =>
      `<rect x="${x(atMs - run.fromMs)}" width="${x(untilMs - atMs)}" height="${bottom}" fill="#e9ab1b33"/>`,
  );
  const bars = lanes.map(({ colour, title, values }, index) => {
    const base = (index + 1) * (LANE.gap + LANE.height);
    const peak = Math.max(0, ...values);
    const steps = values.map(
      (value, bar) =>
        `V${(base - (LANE.height * value) / (peak || 1)).toFixed(1)}H${x((bar + 1) * barMs)}`,
    );
    return `<text y="${base - LANE.height - 6}">${title}, up to ${Math.round(peak)}</text><path d="M0 ${base}${steps.join("")}V${base}z" fill="${colour}"/><path d="M0 ${base}H${WIDTH}" stroke="#888"/>`;
  });
  const tickS = [1, 2, 5, 10, 30, 60].find((step) => step * 10_000 >= spanMs) ?? 600;
  const ticks = Array.from(
    { length: Math.ceil(spanMs / tickS / 1000) },
    (_, tick) =>
      `<text x="${x(tick * tickS * 1000)}" y="${bottom + 16}" text-anchor="middle">${tick * tickS} s</text>`,
  );
  return `<svg viewBox="0 0 ${WIDTH} ${bottom + 20}" role="img" aria-label="Timeline">${[...shades, ...bars, ...ticks].join("")}</svg>`;
}

interface Lane {
  readonly title: string;
  readonly colour: string;
  readonly values: readonly number[];
}

function lanesOf(run: Recording, barMs: number): readonly Lane[] {
  const starts = Array.from(
    { length: Math.floor((run.untilMs - run.fromMs) / barMs) },
    (_, bar) => run.fromMs + bar * barMs,
  );
  const rates = (timesMs: readonly number[]): number[] =>
    starts.map(
      (fromMs) =>
        (timesMs.filter((atMs) => atMs >= fromMs && atMs < fromMs + barMs).length * 1000) / barMs,
    );
  const running = starts.map(
    (fromMs) => run.samples.findLast(({ atMs }) => atMs < fromMs + barMs)?.running.length ?? 0,
  );
  return [
    {
      title: "answered requests per second",
      colour: "#3a9d5d",
      values: rates(answered(run).map(({ sentAtMs }) => sentAtMs)),
    },
    {
      title: "failed requests per second",
      colour: "#d9484d",
      values: rates(failed(run).map(({ sentAtMs }) => sentAtMs)),
    },
    {
      title: `${run.calls.kind} per second at the managers`,
      colour: "#4583db",
      values: rates(run.calls.atMs),
    },
    { title: "tasks that run on intact hosts", colour: "#8a8f99", values: running },
  ];
}

function tag(name: string, text: string): string {
  return `<${name}>${text.replaceAll("&", "&amp;").replaceAll("<", "&lt;")}</${name}>`;
}
