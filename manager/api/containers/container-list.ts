/**
 * Translates the filters of container lists for the engine, which has cluster networks under names
 * of its own and counts only the tasks of Docker's Swarm as tasks.
 */
import type { ClusterNetworkNames } from "./core/show-container.js";

/** Containers of services have it, those of Docker's Swarm on the same engine too. */
const TASK_LABEL = "com.docker.swarm.task.id";

type Fields = Readonly<Record<string, unknown>>;
type Values = readonly string[];

export interface ContainerListRequest {
  /** The path for the engine. */
  readonly path: string;
  /** Applies the filters that the engine cannot apply to the engine's response. */
  readonly select: (containers: readonly Fields[]) => readonly Fields[];
}

/** Malformed filters are left to the engine, whose error reports them. */
export function translateList(path: string, networks: ClusterNetworkNames): ContainerListRequest {
  const [bare = "", query = ""] = path.split("?");
  const parameters = new URLSearchParams(query);
  const filters = parseFilterValues(parameters.get("filters") ?? "");
  if (filters === undefined) return { path, select: (all) => all };
  const { network, "is-task": isTask = [], label = [], ...rest } = filters;
  const translated: Record<string, Values> = { ...rest };
  if (network !== undefined)
    translated["network"] = network.flatMap((reference) => [
      reference,
      ...engineNames(reference, networks),
    ]);
  const wantsTasks = isTask.some((value) => TRUE.includes(value));
  const wantsOthers = !wantsTasks && isTask.some((value) => FALSE.includes(value));
  if (!wantsTasks && isTask.length > 0) translated["is-task"] = isTask;
  const labels = wantsTasks ? [...label, TASK_LABEL] : label;
  if (labels.length > 0) translated["label"] = labels;
  parameters.set("filters", JSON.stringify(translated));
  const limit = wantsOthers ? takeLimit(parameters) : undefined;
  return {
    path: `${bare}?${parameters.toString()}`,
    select: (all) => (wantsOthers ? all.filter(isNoTask).slice(0, limit) : all),
  };
}

/** The values that Docker accepts. */
const TRUE: readonly string[] = ["1", "true"];
const FALSE: readonly string[] = ["0", "false"];

/**
 * Removes the limit from the query, because the engine would count tasks towards it. A limit implies stopped
 * containers, so the query then asks for all.
 */
function takeLimit(parameters: URLSearchParams): number | undefined {
  const limit = Number(parameters.get("limit") ?? 0);
  if (!(limit > 0)) return undefined;
  parameters.delete("limit");
  parameters.set("all", "1");
  return limit;
}

function isNoTask({ Labels: labels }: Fields): boolean {
  return !Object.hasOwn(Object(labels) as object, TASK_LABEL);
}

/** As in Docker, a network is given by its name or the first part of its id. */
function engineNames(reference: string, networks: ClusterNetworkNames): Values {
  return [...networks]
    .filter(
      ([, { id, name }]) => name === reference || (reference !== "" && id.startsWith(reference)),
    )
    .map(([engineName]) => engineName);
}

/** Reads both forms of a filter's values: `["web"]` and `{"web":true}`. */
function parseFilterValues(text: string): Readonly<Record<string, Values>> | undefined {
  let parsed: unknown;
  try {
    parsed = JSON.parse(text);
  } catch {
    return undefined;
  }
  if (typeof parsed !== "object" || parsed === null || Array.isArray(parsed)) return undefined;
  const filters: Record<string, Values> = {};
  for (const [key, value] of Object.entries(parsed as Fields)) {
    if (typeof value !== "object" || value === null) return undefined;
    const values: readonly unknown[] = Array.isArray(value) ? value : Object.keys(value);
    if (!values.every((text) => typeof text === "string")) return undefined;
    filters[key] = values;
  }
  return filters;
}
