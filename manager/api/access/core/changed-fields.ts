/** Names of the fields in which two specs differ: `TaskTemplate.ContainerSpec.Image`. */
import { canonicalText } from "../../../../shared/model/stable-hash.js";

/** Their keys are users' texts, and not fields. */
const MAPS: ReadonlySet<string> = new Set(["DriverOpts", "Labels", "Options", "Sysctls"]);

export function changedFields(before: unknown, after: unknown, path = ""): readonly string[] {
  if (before === after) return [];
  const isMap = MAPS.has(path.slice(path.lastIndexOf(".") + 1));
  if (!isObject(before) || !isObject(after) || isMap)
    return canonicalText(before) === canonicalText(after) ? [] : [path];
  const names = new Set([...Object.keys(before), ...Object.keys(after)]);
  return [...names]
    .sort()
    .flatMap((name) =>
      changedFields(before[name], after[name], path === "" ? name : `${path}.${name}`),
    );
}

function isObject(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}
