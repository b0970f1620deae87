/**
 * Applications have templates of their own, which Compose passes on. So for `skep deploy`, `{{…}}` is text
 * unless it is a placeholder. The spec gets such text in Swarm's escaped form, which every node expands.
 */
import type { Mount } from "../../../shared/docker-api/mount.js";
import type { Service, ServiceSpec } from "../../../shared/docker-api/service-spec.js";
import { InvalidArgumentError } from "../../../shared/errors/cluster-error.js";
import { escapeBraces } from "../../../shared/model/escaped-braces.js";
import {
  fillEnvironment,
  type PlaceholderValues,
  sampleValues,
} from "../../../shared/template/core/placeholders.js";
import { type Token, tokensIn } from "../../../shared/template/core/tokens.js";

const ROOT_FIELDS = ["Service", "Node", "Task"];
/** The group makes `split` keep each action, at the odd indexes. */
const ACTION = /(\{\{[^{}]*\}\})/;

/**
 * @param existing the services of the stack. A value that a service has already stays as it is, so that
 *   its tasks are not replaced.
 */
export function withLiteralBraces(spec: ServiceSpec, existing: readonly Service[]): ServiceSpec {
  const deployed = new Set<string>();
  mapTemplates(existing.find(({ Spec }) => Spec.Name === spec.Name)?.Spec ?? {}, (text) => {
    deployed.add(text);
    return text;
  });
  const values = sampleValues(spec);
  return mapTemplates(spec, (text) =>
    !text.includes("{{") || deployed.has(text) ? text : asTemplate(text, values),
  );
}

function asTemplate(text: string, values: PlaceholderValues): string {
  // Actions such as `{{if …}}` and `{{end}}` are valid only together.
  if (isPlaceholder(text, values)) return text;
  let template = "";
  let literal = "";
  for (const [index, part] of text.split(ACTION).entries()) {
    if (index % 2 === 0 || !isPlaceholder(part, values)) {
      literal += part;
      continue;
    }
    // A single brace would run into those of the placeholder.
    template += escapeBraces(literal).replace(/\{$/, '{{"{"}}') + part;
    literal = "";
  }
  return template + escapeBraces(literal);
}

/** A template such as `{{1}}` or `{{.}}` can be expanded, but it is the application's. */
function isPlaceholder(text: string, values: PlaceholderValues): boolean {
  if (!tokensIn(text).some(isMeantForNodes)) return false;
  try {
    fillEnvironment(`NAME=${text}`, values);
    return true;
  } catch (error) {
    if (error instanceof InvalidArgumentError) return false;
    throw error;
  }
}

/** A string with a brace is Swarm's way to escape it, which exported files use too. */
function isMeantForNodes({ kind, text }: Token): boolean {
  if (kind === "field") return ROOT_FIELDS.includes(text);
  if (kind === "name") return text === "secret";
  return kind === "string" && text.includes("{");
}

type Replace = (text: string) => string;

/**
 * Replaces each value in which nodes expand placeholders. The names of hosts and volumes are left out: they cannot
 * contain braces, so the managers should refuse a misspelled placeholder there.
 */
function mapTemplates(spec: ServiceSpec, replace: Replace): ServiceSpec {
  const container = spec.TaskTemplate?.ContainerSpec;
  if (container === undefined) return spec;
  const { Env, Mounts } = container;
  const ContainerSpec = {
    ...container,
    ...(Env && { Env: Env.map((entry) => entry.replace(/(?<==).*/s, replace)) }),
    ...(Mounts && { Mounts: Mounts.map((mount) => mapMount(mount, replace)) }),
  };
  return { ...spec, TaskTemplate: { ...spec.TaskTemplate, ContainerSpec } };
}

function mapMount(mount: Mount, replace: Replace): Mount {
  const { Source, Target, VolumeOptions: volume } = mount;
  const { DriverConfig: driver, Labels } = volume ?? {};
  const mapValues = (map: Readonly<Record<string, string>>): Record<string, string> =>
    Object.fromEntries(Object.entries(map).map(([key, text]) => [key, replace(text)]));
  const VolumeOptions = {
    ...volume,
    ...(Labels && { Labels: mapValues(Labels) }),
    ...(driver?.Options && { DriverConfig: { ...driver, Options: mapValues(driver.Options) } }),
  };
  return {
    ...mount,
    ...(Source !== undefined && mount.Type === "bind" && { Source: replace(Source) }),
    ...(Target !== undefined && { Target: replace(Target) }),
    ...(volume && { VolumeOptions }),
  };
}
