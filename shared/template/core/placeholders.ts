/**
 * Expands placeholders in a spec, such as `{{.Task.Slot}}`, for one task. As in Docker, they are Go
 * templates with the fields of service, node and task.
 */
import type { Platform } from "../../docker-api/platform.js";
import { InvalidArgumentError } from "../../errors/cluster-error.js";
import type { TaskTemplate } from "../../model/assignment.js";
import type { NodeId, ServiceId, TaskId } from "../../model/ids.js";
import { ONE_OFF_LABEL } from "../../model/one-off.js";
import { TemplateBudget } from "./budget.js";
import { GO_FUNCTIONS, type TemplateFunction } from "./functions.js";
import { TemplateError } from "./syntax.js";
import { Template } from "./template.js";
import { formatValue, GoStruct, MAP_MODEL, type ObjectModel } from "./values.js";

/** Values by Go field name, in the order of Docker's structs. */
export interface PlaceholderValues {
  readonly Service: {
    readonly ID: string;
    readonly Name: string;
    readonly Labels: Readonly<Record<string, string>>;
  };
  readonly Node: {
    readonly ID: string;
    readonly Hostname: string;
    readonly Platform: { readonly Architecture: string; readonly OS: string };
  };
  readonly Task: { readonly ID: string; readonly Name: string; readonly Slot: string };
  /** All placeholders of the task share this budget. By default, each has its own. */
  readonly budget?: TemplateBudget;
}

/** The budget is small, because placeholders are expanded again for each task, and their results are parts of names. */
const PLACEHOLDER_CHARACTERS_MAX = 4 * 1024 * 1024;

/** The task whose values are used; `slot` is 0 for a service with one task per node. */
export interface PlaceholderTask {
  readonly taskId: TaskId;
  readonly serviceId: ServiceId;
  readonly slot: number;
  readonly template: Pick<TaskTemplate, "serviceName" | "serviceLabels">;
}

export function placeholderValues(
  { taskId, serviceId, slot, template }: PlaceholderTask,
  { nodeId, hostname }: { readonly nodeId: NodeId; readonly hostname: string },
  { Architecture = "", OS = "" }: Platform,
): PlaceholderValues {
  const { serviceName, serviceLabels } = template;
  const slotOrNode = slot === 0 ? nodeId : String(slot);
  // A one-off task stands in for its service, also in the label of a volume that it creates.
  const name = serviceLabels[ONE_OFF_LABEL] ?? serviceName;
  return {
    Service: { ID: serviceId, Name: name, Labels: serviceLabels },
    Node: { ID: nodeId, Hostname: hostname, Platform: { Architecture, OS } },
    Task: { ID: taskId, Name: `${serviceName}.${slotOrNode}.${taskId}`, Slot: slotOrNode },
    budget: new TemplateBudget(PLACEHOLDER_CHARACTERS_MAX),
  };
}

/** In placeholders, Docker adds only `join` to Go's functions. This `join` takes the separator first. */
const BUILT_INS: Readonly<Record<string, TemplateFunction>> = {
  ...GO_FUNCTIONS,
  join: ([separator, ...texts]) => texts.map(formatValue).join(formatValue(separator)),
};

/** A missing label is empty; an unknown field is an error. */
const MODEL: ObjectModel = {
  ...MAP_MODEL,
  field: (object, name) =>
    object instanceof GoStruct || Object.hasOwn(object, name) ? MAP_MODEL.field(object, name) : "",
};

/**
 * Expands a whole file.
 * @param functions in addition to those that specs may use
 * @throws TemplateError for an invalid template or an unknown field.
 */
export function expandTemplate(
  text: string,
  { Service, Node, Task }: PlaceholderValues,
  functions: Readonly<Record<string, TemplateFunction>> = {},
  budget = new TemplateBudget(),
): string {
  const { ID, Hostname, Platform } = Node;
  const context = new GoStruct({
    Service: new GoStruct(Service),
    Node: new GoStruct({ ID, Hostname, Platform: new GoStruct(Platform) }),
    Task: new GoStruct(Task),
  });
  const options = { model: MODEL, builtIns: BUILT_INS, functions, budget };
  return new Template(text).render(context, options);
}

/**
 * @param subject names the text in an error, which otherwise quotes it
 * @throws InvalidArgumentError for an invalid template or an unknown field.
 */
export function fillPlaceholders(
  text: string,
  values: PlaceholderValues,
  subject?: string,
): string {
  if (!text.includes("{{")) return text;
  try {
    return expandTemplate(text, values, {}, values.budget);
  } catch (cause) {
    if (!(cause instanceof TemplateError)) throw cause;
    throw new InvalidArgumentError(
      `failed to expand template ${subject ?? JSON.stringify(text)}: ${cause.reason}`,
      { cause },
    );
  }
}

/** Expands the value of `NAME=value`, never the name. */
export function fillEnvironment(entry: string, values: PlaceholderValues): string {
  const split = entry.indexOf("=");
  if (split < 0) return entry;
  const name = entry.slice(0, split);
  // A password may contain `{{` by chance.
  return `${name}=${fillPlaceholders(entry.slice(split + 1), values, `in the variable ${name}`)}`;
}
