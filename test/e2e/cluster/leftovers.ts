/** Removes what a test file created in a shared laboratory, and lists what is in one. */
import type { Laboratory } from "../../../deploy/lab/laboratory.js";
import type { Node } from "../../../shared/docker-api/node-spec.js";
import { requestApi } from "../../setup/api-client.js";

/** In an order in which none is in use when it is removed. */
const KINDS = ["services", "secrets", "configs", "networks"] as const;

/**
 * All that a host's kernel and engine have for containers, except images, volumes and the engine's
 * own rules, some of which stay from its first container on. An engine that was killed while it removed
 * a container lists that without a name until its next restart, and nobody can remove it.
 */
const HOST_INVENTORY = `
  docker ps --all --format '{{if .Names}}container {{.Names}}{{end}}'
  docker network ls --format 'network {{.Name}}'
  ls /dev/shm /sys/class/net; ip rule; ip -4 route show table all | sed 's/ linkdown//'; ip netns
  nft --stateless list ruleset | sed -n '/^table .* skep/,/^}/{p;d}; /skep/Ip'
`;

/** @param prefix of their names; empty for all */
export async function removeFromEngines(lab: Laboratory, prefix: string): Promise<void> {
  const named = `grep '^${prefix}' | xargs --no-run-if-empty`;
  const script = `
    docker ps --all --format '{{.Names}} {{.Label "skep.task.id"}}' | sed -n 's/ $//p' | ${named} docker rm --force --volumes
    docker volume ls --quiet | ${named} docker volume rm`;
  await Promise.all(lab.hosts.map(({ name }) => lab.exec(name, ["sh", "-c", script])));
}

/** Also undoes changes of the nodes' labels and availability. */
export async function removeFromCluster(socket: string, prefix: string): Promise<void> {
  for (const { path, name } of await clusterObjects(socket))
    if (name.startsWith(prefix)) await requestApi(socket, { method: "DELETE", path });
  for (const { ID, Spec, Version } of await requestApi<Node[]>(socket, { path: "/nodes" })) {
    if (Spec.Availability === "active" && Object.keys(Spec.Labels ?? {}).length === 0) continue;
    const path = `/nodes/${ID}/update?version=${Version.Index}`;
    await requestApi(socket, { path, body: { ...Spec, Availability: "active", Labels: {} } });
  }
}

/** One line for each object of the cluster. */
export async function clusterInventory(socket: string): Promise<string[]> {
  return (await clusterObjects(socket)).map(({ name, path }) => `${path} ${name}`);
}

/** One line for each container, network, device, route and rule of each host. */
export async function hostInventory(lab: Laboratory): Promise<string[]> {
  return linesOfHosts(lab, HOST_INVENTORY);
}

export async function volumeInventory(lab: Laboratory): Promise<string[]> {
  return linesOfHosts(lab, "docker volume ls --format 'volume {{.Name}}'");
}

async function linesOfHosts(lab: Laboratory, script: string): Promise<string[]> {
  const lists = lab.hosts.map(async ({ name }) => {
    const { status, stdout, stderr } = await lab.exec(name, ["sh", "-ec", script]);
    if (status !== 0) throw new Error(`no inventory of ${name}: ${stderr}`);
    return stdout.split("\n").map((line) => `${name}: ${line.trim()}`);
  });
  return (await Promise.all(lists)).flat();
}

async function clusterObjects(socket: string): Promise<{ path: string; name: string }[]> {
  type Listed = { ID?: string; Id?: string; Name?: string; Scope?: string; Spec?: Listed };
  const lists = KINDS.map(async (kind) =>
    (await requestApi<Listed[]>(socket, { path: `/${kind}` }))
      .filter(({ Name, Scope }) => Scope !== "local" && Name !== "ingress")
      .map(({ ID, Id, Name, Spec }) => ({
        path: `/${kind}/${ID ?? Id}`,
        name: Spec?.Name ?? Name!,
      })),
  );
  return (await Promise.all(lists)).flat();
}
