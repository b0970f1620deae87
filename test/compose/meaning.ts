/**
 * Brings a merged project, as Compose or Skep prints it, into a form in which the two can be
 * compared. It removes differences of notation only, and shares no code with the loader.
 */

/** The values by their paths, such as `services.web.ports.8080:80/tcp.mode`. */
export type Meaning = Readonly<Record<string, string>>;

type Item = Readonly<Record<string, string | undefined>>;

/** These have no effect, or only one on other keys. */
const UNUSED = /^(version|x-.*)$|\.(env_file|x-other|x-relative|build\.args\.[AB])$/;

/** Only one of the two prints these. */
const DEFAULTS = [
  /\.(read_only|external|internal|attachable|disable|depends_on\.\w+\.restart)=false$/,
  /\.(condition=service_started|required=true|dockerfile=Dockerfile|mode=ingress)$/,
  /\.(command|entrypoint)=null$/,
  /\.(hostname|user|x-route)=$/,
];

/** An entry of these counts even if it is empty. */
const NAMED = /^services\.\w+(\.(networks|depends_on)\.\w+|\.ports\..*\/\w+)?$/;

export function meaningOf(project: Readonly<Record<string, unknown>>): Meaning {
  const generatedName = new RegExp(`^\\w+\\.(\\w+)\\.name=${String(project["name"])}_\\1$`);
  const entries = Object.entries(project)
    .flatMap(([key, value]) => flattened(key, value))
    .filter((entry) => ![...DEFAULTS, generatedName].some((one) => one.test(entry.join("="))));
  return Object.fromEntries(entries);
}

function flattened(path: string, given: unknown): [string, string][] {
  if (UNUSED.test(path)) return [];
  const value = inOneNotation(path, given);
  const own: [string, string][] = NAMED.test(path) ? [[path, "present"]] : [];
  if (value === null) return own.length > 0 ? own : [[path, "null"]];
  if (typeof value === "string") return [[path, value]];
  if (typeof value !== "object") return [[path, JSON.stringify(value)]];
  const below = Object.entries(value).flatMap(([key, one]) => flattened(`${path}.${key}`, one));
  return [...own, ...below];
}

function inOneNotation(path: string, value: unknown): unknown {
  const key = path.slice(path.lastIndexOf(".") + 1);
  if (/^services\.\w+$/.test(path)) return { networks: { default: null }, ...(value as object) };
  if (key === "mode" && typeof value === "number") return `0${value.toString(8)}`;
  if (!Array.isArray(value)) return value;
  if (["command", "entrypoint", "test"].includes(key)) return JSON.stringify(value);
  const items = value.map((item) => keyed(key, item as Item | string));
  const distinct = new Map(items.map((item) => [JSON.stringify(item), item]));
  const result: Record<string, unknown> = {};
  for (const [name, item] of distinct.values())
    result[name in result ? `${name} again` : name] = item;
  return result;
}

/** Names the item of a list whose order has no meaning. */
function keyed(list: string, item: Item | string): [string, unknown] {
  if (typeof item === "string") {
    const [source, target = source, permissions = "rwm"] = item.split(":");
    if (list === "devices") return keyed(list, { source, target, permissions });
    if (list === "secrets") return keyed(list, { source });
    if (list === "extra_hosts") return [item.replace("=", ":"), "present"];
    return [item, list === "depends_on" ? {} : "present"];
  }
  if (list === "ports") {
    const { host_ip, published, target, protocol = "tcp", mode = "ingress" } = item;
    return [`${[host_ip, published, target].filter(Boolean).join(":")}/${protocol}`, { mode }];
  }
  const { target = item["source"] ?? item["subnet"] ?? "", ...rest } = item;
  return [target.replace(/^\/(run\/secrets\/)?|\/$/g, ""), rest];
}
