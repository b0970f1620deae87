/**
 * Compares the names, virtual IPs, published ports and FDB entries of a laboratory's hosts with the
 * cluster's tasks. They are read from each host's DNS server and kernel, for IPv4.
 */
import type { Laboratory } from "../../../deploy/lab/laboratory.js";
import type { Service } from "../../../shared/docker-api/service-spec.js";
import { RESOLVER_CODE } from "../../network/resolver-code.js";
import { macOf } from "../../network/two-hosts.js";
import { type ClusterView, ipv4Among, type TaskView } from "./cluster-view.js";

export interface HostNetwork {
  readonly host: string;
  /** The host's table of published ports, and its FDB. */
  readonly kernel: string;
  /** The table of virtual IPs in the namespace of each task that was read. */
  readonly tables: ReadonlyMap<TaskView, string>;
  /** The addresses of each name that was looked up, or the code of the error. */
  readonly names: Readonly<Record<string, readonly string[]>>;
}

const ADDRESS = /(?:\d+\.){3}\d+/g;
const SEPARATOR = "=====";
/** Prints the addresses of the names in its arguments as JSON. */
const LOOK_UP = `${RESOLVER_CODE}
const [limitMs, ...names] = process.argv.slice(1);
const failed = ({ code }) => (["ENOTFOUND", "ENODATA"].includes(code) ? [] : [code]);
const lookUp = async (name) => [name, await resolverOf("127.0.0.11", Number(limitMs))(name).catch(failed)];
Promise.all(names.map(lookUp)).then((all) => console.log(JSON.stringify(Object.fromEntries(all))));
`;

/**
 * @param clients running tasks of the host, whose namespaces are read
 * @param answerLimitMs a DNS server that needs longer counts as unavailable
 */
export async function readHostNetwork(
  lab: Laboratory,
  view: ClusterView,
  { host, clients, answerLimitMs }: { host: string; clients: TaskView[]; answerLimitMs: number },
): Promise<HostNetwork> {
  const attached = clients.filter((task) => overlaysOf(task).length > 0);
  const asked = new Set<string>();
  const lookups = attached.flatMap((task) => {
    const names = namesFor(task, view).filter((name) => !asked.has(name));
    for (const name of names) asked.add(name);
    return names.length === 0 ? [] : [`${enter(task)} "$0" -e "$1" "$2" ${names.join(" ")}`];
  });
  const script = [
    "nft list table ip skep; bridge fdb show",
    ...attached.map((task) => `${enter(task)} nft list table ip skep_vip`),
    ...lookups.map((lookup) => `${lookup} || echo {}`),
  ].join(`; echo ${SEPARATOR}; `);
  const words = [script, process.execPath, LOOK_UP, String(answerLimitMs)];
  const { stdout } = await lab.exec(host, ["sh", "-c", ...words]);
  const [kernel = "", ...parts] = stdout.split(SEPARATOR);
  const answers = parts.slice(attached.length).flatMap((json) => Object.entries(parse(json)));
  const unanswered = [...asked].map((name) => [name, ["no lookup"]] as const);
  return {
    host,
    kernel,
    tables: new Map(attached.map((task, index) => [task, parts[index] ?? ""])),
    names: Object.fromEntries([...unanswered, ...answers]),
  };
}

/**
 * @param knownMs a task that changed after this Unix time may be included or not
 * @returns empty if everything is correct
 */
export function networkDifferences(
  view: ClusterView,
  has: HostNetwork,
  knownMs = Infinity,
): string[] {
  const compare = (what: string, seen: readonly string[], { network, tasks }: Backends) => {
    const addresses = (chosen: readonly TaskView[]): string[] =>
      chosen.flatMap((task) => task.addresses.get(network) ?? []);
    const due = addresses(tasks.filter((task) => task.isServing && task.changedMs <= knownMs));
    const may = addresses(tasks.filter((task) => task.isServing || task.changedMs > knownMs));
    return [
      ...due.filter((one) => !seen.includes(one)).map((one) => `${what} lacks ${one}`),
      ...seen.filter((one) => !may.includes(one)).map((one) => `${what} has ${one}`),
    ];
  };
  const differences = view.services.flatMap((service) =>
    [
      ...namesOf(service, view, has),
      ...vipsOf(service, view, has),
      ...portsOf(service, view, has),
    ].flatMap(({ what, seen, ...backends }) => compare(what, seen, backends)),
  );
  const networks = new Set([...has.tables.keys()].flatMap((task) => [...task.addresses.keys()]));
  const entries = view.tasks
    .filter((task) => task.isServing && task.changedMs <= knownMs && task.host !== has.host)
    .flatMap(({ addresses, underlay }) =>
      [...addresses]
        .filter(([network]) => network === "ingress" || networks.has(network))
        .map(([, address]) => `${macOf(address)} dev \\S+ dst ${underlay} `),
    );
  return [
    ...differences,
    ...entries.filter((one) => !new RegExp(one).test(has.kernel)).map((one) => `FDB lacks ${one}`),
  ].map((difference) => `${has.host}: ${difference}`);
}

interface Backends {
  readonly network: string;
  readonly tasks: readonly TaskView[];
}

/** The addresses that a host has in one place, and the tasks that belong there. */
interface Finding extends Backends {
  readonly what: string;
  readonly seen: readonly string[];
}

function namesOf(service: Service, view: ClusterView, { names }: HostNetwork): Finding[] {
  const prefix = `tasks.${service.Spec.Name}.`;
  return Object.entries(names)
    .filter(([name]) => name.startsWith(prefix))
    .map(([what, seen]) => {
      return { what, seen, network: what.slice(prefix.length), tasks: tasksOf(service, view) };
    });
}

function vipsOf(service: Service, view: ClusterView, { tables }: HostNetwork): Finding[] {
  return [...tables].flatMap(([client, table]) =>
    overlaysOf(client).flatMap(({ id, name: network }) => {
      const vips = (service.Endpoint.VirtualIPs ?? []).filter((vip) => vip.NetworkID === id);
      const vip = ipv4Among(vips.map(({ Addr }) => Addr));
      if (vip === undefined) return [];
      const elements = table.matchAll(new RegExp(` ${vip} [.] \\S+ : ([\\d.]+)`, "g"));
      const what = `the virtual IP of ${service.Spec.Name} in ${client.Name}`;
      const seen = [...elements].map(([, address = ""]) => address);
      const tasks = tasksOf(service, view);
      // With a primary check, the virtual IP leads only to the primary.
      const primaries = tasks.filter(({ Status }) => Status.Role === "primary");
      return [{ what, seen, network, tasks: primaries.length > 0 ? primaries : tasks }];
    }),
  );
}

function portsOf(service: Service, view: ClusterView, { host, kernel }: HostNetwork): Finding[] {
  const all = tasksOf(service, view);
  const own = all.filter((task) => task.host === host && task.isServing);
  const local = service.Spec.Labels?.["skep.publish.local"]?.split(",") ?? [];
  return (service.Endpoint.Ports ?? [])
    .filter(({ PublishMode }) => PublishMode === "ingress")
    .map(({ Protocol, PublishedPort }) => {
      const what = `chain ${Protocol}_${PublishedPort}`;
      const names = ["all", `${PublishedPort}/${Protocol}`.replace("/tcp", "")];
      const isLocal = own.length > 0 && names.some((name) => local.includes(name));
      const seen = new RegExp(`${what} {\n.*dnat(.*)`).exec(kernel)?.[1]?.match(ADDRESS) ?? [];
      return { what, seen, network: "ingress", tasks: isLocal ? own : all };
    });
}

/** The names of the tasks of all services on the task's networks. */
function namesFor(task: TaskView, { services }: ClusterView): string[] {
  return overlaysOf(task).flatMap(({ id, name }) =>
    services
      .filter(({ Spec }) => Spec.TaskTemplate?.Networks?.some(({ Target }) => Target === id))
      .map(({ Spec }) => `tasks.${Spec.Name}.${name}`),
  );
}

/** The ingress network has neither names nor virtual IPs. */
function overlaysOf({ NetworksAttachments = [], addresses }: TaskView) {
  return NetworksAttachments.map(({ Network }) => ({
    id: Network?.ID,
    name: Network?.Spec?.Name ?? "",
  })).filter(({ name }) => name !== "ingress" && addresses.has(name));
}

function tasksOf({ ID }: Service, { tasks }: ClusterView): TaskView[] {
  return tasks.filter(({ ServiceID }) => ServiceID === ID);
}

function enter({ Status }: TaskView): string {
  return `nsenter --target ${Status.ContainerStatus?.PID} --net --`;
}

function parse(json: string): HostNetwork["names"] {
  return JSON.parse(json) as HostNetwork["names"];
}
