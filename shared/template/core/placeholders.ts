/**
 * Expands placeholders in a spec, such as `{{.Task.Slot}}`, for one task. As in Docker, they are Go
 * templates with the fields of service, node and task.
 */
import type { Platform } from "../../docker-api/platform.js";
import type { ServiceSpec } from "../../docker-api/service-spec.js";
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
  /**
   * Returns the text of the task's secret with this target. Only variables can use it.
   * @throws TemplateError
   */
  readonly readSecret?: (target: unknown) => string;
}

/** The budget is small, because placeholders are expanded again for each task, and their results are parts of names. */
const PLACEHOLDER_CHARACTERS_MAX = 4 * 1024 * 1024;

export const WITHHELD_REASON = "the reason may contain a secret and is not shown";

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

/** Sample ids are as long as real ones, because templates may take parts of them. */
const SAMPLE_ID = "0".repeat(25);
const SAMPLE_HOSTNAME = "h".repeat(63);
const SAMPLE_SECRET = "s".repeat(64);

/** The values of an imaginary task of the service. */
export function sampleValues(spec: ServiceSpec): PlaceholderValues {
  const { Name: serviceName = "", Labels: serviceLabels = {}, Mode: mode = {} } = spec;
  const isGlobal = mode.Global !== undefined || mode.GlobalJob !== undefined;
  const values = placeholderValues(
    {
      taskId: SAMPLE_ID as TaskId,
      serviceId: SAMPLE_ID as ServiceId,
      slot: isGlobal ? 0 : 1,
      template: { serviceName, serviceLabels },
    },
    { nodeId: SAMPLE_ID as NodeId, hostname: SAMPLE_HOSTNAME },
    { OS: "linux", Architecture: "x86_64" },
  );
  return { ...values, readSecret: () => SAMPLE_SECRET };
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

/**
 * Expands the value of `NAME=value`, never the name.
 * @throws InvalidArgumentError
 */
export function fillEnvironment(entry: string, values: PlaceholderValues): string {
  const split = entry.indexOf("=");
  if (split < 0) return entry;
  const name = entry.slice(0, split);
  const value = entry.slice(split + 1);
  if (!value.includes("{{")) return entry;
  const { readSecret } = values;
  const read = { hasSecret: false };
  const secret: TemplateFunction = ([target]) => {
    // An error of `readSecret` quotes only the target, which is no secret if the spec has it.
    if (value.includes(JSON.stringify(target))) read.hasSecret = false;
    const text = readSecret?.(target) ?? "";
    read.hasSecret = true;
    return withoutFinalLineBreaks(text);
  };
  try {
    return `${name}=${expandTemplate(value, values, readSecret && { secret }, values.budget)}`;
  } catch (error) {
    if (!(error instanceof TemplateError)) throw error;
    // The message does not quote the value, because a password may contain `{{` by chance.
    const reason = read.hasSecret ? WITHHELD_REASON : error.reason;
    throw new InvalidArgumentError(`failed to expand template in the variable ${name}: ${reason}`);
  }
}

/** A variable gets a secret as `$(cat file)` does, because most tools end a password's file with a line break. */
export function withoutFinalLineBreaks(secret: string): string {
  return secret.replace(/(?<![\r\n])[\r\n]+$/, "");
}
