/** The fields of responses and of `--format`, the values of defaults, and the names of metrics. */
import { join } from "node:path";

import { expect } from "vitest";

import type { OneOffStatus } from "../../../shared/docker-api/one-off.js";
import type { ServiceSpec } from "../../../shared/docker-api/service-spec.js";
import { eventually, eventuallyPasses } from "../../e2e/eventually.js";
import type { SkepdProcess } from "../../e2e/skepd-process.js";
import { pushSample, sampleImage } from "../../samples/images.js";
import { filtered } from "../../setup/api-client.js";
import type { StoredObject } from "../cluster-state.js";
import { isObject } from "../lost-values.js";
import { temporaryFolder } from "../open-sample.js";
import { skep } from "../skep-line.js";

const RUNNING_SERVICE = `--name fields --replicas 1 --label a=b --container-label c=d
  --env E=1 --workdir / --hostname h-{{.Task.Slot}} --host db:192.0.2.1
  --constraint node.role==manager --placement-pref spread=node.labels.zone
  --replicas-max-per-node 3 --reserve-cpu 0.01 --reserve-memory 4m
  --limit-cpu 1 --limit-memory 64m --limit-pids 100 --init
  --restart-condition any --restart-delay 1s --restart-max-attempts 9
  --restart-window 10s --stop-grace-period 2s --stop-signal SIGTERM
  --update-parallelism 2 --update-delay 10ms --update-monitor 100ms
  --update-failure-action rollback --update-max-failure-ratio 0.5
  --update-order stop-first --rollback-parallelism 3 --rollback-delay 20ms
  --rollback-monitor 200ms --rollback-failure-action continue
  --rollback-max-failure-ratio 0.25 --rollback-order start-first
  --health-cmd true --health-interval 5s --health-retries 2
  --health-timeout 3s --health-start-period 1s --health-start-interval 1s
  --dns 192.0.2.2 --dns-option debug --dns-search example.org
  --cap-add NET_ADMIN --cap-drop CHOWN --log-driver none --log-opt x=y
  --publish published=18080,target=80,mode=host --endpoint-mode dnsrr --tty
  --read-only --sysctl net.core.somaxconn=99 --ulimit nofile=64:128
  --oom-score-adj 7 --group users`;

/** It has no tasks, because plain processes refuse these settings. */
const MOUNTED_SERVICE = `--name mounted --replicas 0 --user 1:1 --update-order start-first
  --mount type=volume,source=v,target=/v,readonly,volume-label=k=l,volume-driver=local
  --mount type=bind,source=/srv,target=/b,bind-propagation=rslave
  --mount type=tmpfs,target=/t,tmpfs-size=1m,tmpfs-mode=1700
  --publish published=18081,target=81,protocol=udp --generic-resource gpu=2
  --entrypoint "sh -c" --no-healthcheck --network name=net,alias=m`;

const SITE_SERVICE = `--name site --replicas 0 --route shop.test:3000
  --mount source=data,target=/data --label skep.backup.data.keep=3`;

const STACK = `
services:
  web: { image: registry.example.com/web, secrets: [file], configs: [file], deploy: { replicas: 0 } }
secrets: { file: { external: true } }
configs: { file: { external: true } }
`;

/** @param skepd the manager of a new cluster */
export async function responses(skepd: SkepdProcess): Promise<object> {
  await createServices(skepd);
  const spec = async (name: string): Promise<ServiceSpec> =>
    (await skepd.request<{ Spec: ServiceSpec }>(`/services/${name}`)).Spec;
  const [plain, full] = [await spec("plain"), await spec("fields")];
  const samples = {
    ...(await serviceResponses(skepd)),
    "POST /skep/v1/services/plan": await skepd.request("/skep/v1/services/plan", {
      ...full,
      Name: "planned",
    }),
    "POST /services/create": await skepd.request("/services/create", { ...plain, Name: "another" }),
    ...(await secretResponses(skepd)),
  };
  const { text } = await skepd.call({ path: "/metrics" });
  const metrics = [...text.matchAll(/^# TYPE (skep_\w+) (\w+)$/gm)].map((match) => match.slice(1));
  const earlierSecret = await skepd.request<StoredObject>("/secrets/file.v1");
  const swarm = await skepd.request<StoredObject>("/swarm");
  const all = {
    ...samples,
    ...(await siteResponses(skepd, plain)),
    ...(await releaseResponses(skepd)),
    ...(await maintenanceResponses(skepd)),
    ...(await oneOffResponses(skepd, plain)),
  };
  const types = Object.entries(all).map(([name, response]) => [name, typesIn(response)] as const);
  return {
    fields: Object.fromEntries(types),
    values: {
      "the spec of a service of which nothing was said": plain,
      "the spec that flags make": full,
      "the spec that more flags make": withoutNetworkIds(await spec("mounted")),
      "the settings of a new swarm": swarm.Spec,
      "the labels of an earlier version of a secret": earlierSecret.Spec?.Labels,
    },
    metrics: Object.fromEntries(metrics) as unknown,
  };
}

/** One of them is updated, because only then does it have all fields. */
async function createServices(skepd: SkepdProcess): Promise<void> {
  const addresses = "--subnet 198.18.77.0/24 --gateway 198.18.77.1";
  await skep(
    skepd,
    `network create -d overlay --attachable --label n=o --opt o=p ${addresses} net`,
  );
  for (const flags of [RUNNING_SERVICE, MOUNTED_SERVICE, "--name plain --replicas 0"])
    await skep(skepd, `service create --detach ${flags} busybox sleep 1000`);
  await runningTask(skepd);
  await skep(skepd, "service update --detach --env-add E=2 fields");
  await eventually("the update is complete", async () => {
    const { UpdateStatus: status } = await skepd.request<StoredObject>("/services/fields");
    return status?.State === "completed" ? true : undefined;
  });
}

function runningTask(skepd: SkepdProcess): Promise<string> {
  const path = filtered("/tasks", { service: ["fields"], "desired-state": ["running"] });
  return eventually("a task runs", async () => {
    const [task] = await skepd.request<StoredObject[]>(path);
    return task?.Status?.State === "running" ? task.ID : undefined;
  });
}

async function serviceResponses(skepd: SkepdProcess): Promise<object> {
  const taskId = await runningTask(skepd);
  const [node] = await skepd.request<StoredObject[]>("/nodes");
  const services = await skepd.request<StoredObject[]>("/services?status=true");
  return {
    ...(await get(skepd, "fields", "/services/:id", "/skep/v1/services/:id/history")),
    ...(await get(skepd, "fields", "/skep/v1/services/:id/explain")),
    ...(await get(skepd, taskId, "/tasks/:id", "/skep/v1/tasks/:id/explain")),
    ...(await get(skepd, node?.ID ?? "", "/nodes/:id")),
    ...(await get(skepd, "net", "/networks/:id")),
    ...(await get(skepd, "", "/swarm", "/version", "/skep/v1/swarm/raft", "/skep/v1/state")),
    "GET /services?status=true": services.find(({ Spec }) => Spec?.Name === "plain"),
    "GET /info, Swarm": (await skepd.request<{ Swarm: unknown }>("/info")).Swarm,
    "an error": (await skepd.call({ path: "/services/none" })).json,
    ...(await rows(skepd, "service ls", "service ps fields", "node ls", "node ps", "network ls")),
  };
}

/** Also logins, stacks, client certificates and the audit log. */
async function secretResponses(skepd: SkepdProcess): Promise<object> {
  for (const kind of ["secret", "config"]) await skep(skepd, `${kind} create -l a=b file -`, "1");
  await skep(
    skepd,
    "registry login --no-check -u ci --password-stdin registry.example.com",
    "word",
  );
  const output = join(temporaryFolder(), "client");
  await skep(skepd, `client-cert create --role viewer --output "${output}" alice`);
  await skep(skepd, "stack deploy --detach --resolve-image never -c - shop", STACK);
  const rotated = await skepd.request("/skep/v1/secrets/file/rotate", { Data: btoa("2") });
  return {
    "POST /skep/v1/secrets/:id/rotate": rotated,
    ...(await get(skepd, "file", "/secrets/:id", "/configs/:id")),
    "GET /services/:id, of a stack": await skepd.request("/services/shop_web"),
    ...(await get(skepd, "", "/swarm/unlockkey", "/skep/v1/registries", "/skep/v1/client-certs")),
    ...(await get(skepd, "", "/skep/v1/audit")),
    ...(await rows(skepd, "secret ls", "config ls", "stack ls", "stack services shop")),
    ...(await rows(skepd, "registry ls", "client-cert ls", "audit")),
  };
}

/** Routes, images, schedules, volumes, backups, webhooks and plans of stacks. */
async function siteResponses(skepd: SkepdProcess, plain: ServiceSpec): Promise<object> {
  await pushSample(skepd.socketPath, "shop/app:1", sampleImage());
  await skep(skepd, "router update --detach --constraint-add node.labels.router==yes");
  await skep(skepd, `service create --detach ${SITE_SERVICE} skep.internal/shop/app:1`);
  await skep(skepd, "service create --name report --schedule @yearly busybox true");
  await skep(skepd, "service run report");
  await skep(skepd, "webhook create --url-stdin ops", "http://127.0.0.1:9/hook");
  await eventuallyPasses(async () => {
    expect(await skepd.request("/skep/v1/routes")).toHaveProperty("Routes.0.Certificate.NotAfter");
  });
  const stack = { Services: [{ Spec: { ...plain, Labels: { a: "b" } } }] };
  return {
    "POST /skep/v1/webhooks/:id/test": await skepd.request("/skep/v1/webhooks/ops/test", {}),
    "POST /skep/v1/stacks/plan": await skepd.request("/skep/v1/stacks/plan", stack),
    "GET /services/:id, with a schedule": await skepd.request("/services/report"),
    "GET /services/:id, with a route": await skepd.request("/services/site"),
    ...(await get(skepd, "", "/skep/v1/routes", "/skep/v1/images", "/skep/v1/backups")),
    ...(await get(skepd, "", "/skep/v1/webhooks", "/skep/v1/volume-status")),
    ...(await get(skepd, "data", "/skep/v1/volumes/:id")),
    "POST /skep/v1/routes/maintenance": await skepd.request("/skep/v1/routes/maintenance", {
      State: "off",
      All: true,
    }),
    "POST /skep/v1/routes/retry": await skepd.request("/skep/v1/routes/retry", {}),
    ...(await rows(skepd, "route ls", "image ls", "backup ls", "webhook ls")),
  };
}

/** The stack gets a second release, and a rollback begins and ends without a change. */
async function releaseResponses(skepd: SkepdProcess): Promise<object> {
  const changed = STACK.replace("example.com/web", "example.com/web:2");
  await skep(skepd, "stack deploy --detach --resolve-image never -c - shop", changed);
  const post = (path: string, body: object): Promise<unknown> =>
    skepd.request(`/skep/v1/stacks/shop/${path}`, body);
  const stack = "POST /skep/v1/stacks/:id";
  const deployment = `${stack}/deployments/:deployment`;
  return {
    ...(await get(skepd, "shop", "/skep/v1/stacks/:id/releases")),
    ...(await rows(skepd, "history -p shop")),
    [`${stack}/rollback/plan`]: await post("rollback/plan", { To: 1 }),
    [`${deployment}/begin`]: await post("deployments/back/begin", { Rollback: { To: 1 } }),
    [`${deployment}/end`]: await post("deployments/back/end", { Outcome: "refused" }),
  };
}

/** Drills, drains and reboots. */
async function maintenanceResponses(skepd: SkepdProcess): Promise<object> {
  const [node] = await skepd.request<StoredObject[]>("/nodes");
  const drain = { Nodes: [node?.ID] };
  return {
    ...(await get(skepd, "", "/skep/v1/drill", "/skep/v1/drill/stacks", "/skep/v1/reboot")),
    "POST /skep/v1/drain/plan": await skepd.request("/skep/v1/drain/plan", drain),
  };
}

async function oneOffResponses(
  skepd: SkepdProcess,
  { TaskTemplate }: ServiceSpec,
): Promise<object> {
  const request = { Service: "plain", TaskTemplate };
  const created = await skepd.request<{ ID: string }>("/skep/v1/one-offs", request);
  const status = await eventually("the one-off task is ready", async () => {
    const shown = await skepd.request<OneOffStatus>(`/skep/v1/one-offs/${created.ID}`);
    return shown.State === "ready" ? shown : undefined;
  });
  return { "POST /skep/v1/one-offs": created, "GET /skep/v1/one-offs/:id": status };
}

/** The response of each route for the object `id`. */
async function get(skepd: SkepdProcess, id: string, ...routes: string[]): Promise<object> {
  const found: Record<string, unknown> = {};
  for (const route of routes) found[`GET ${route}`] = await skepd.request(route.replace(":id", id));
  return found;
}

/** The first row of each list, with all that `--format` can name. */
async function rows(skepd: SkepdProcess, ...lists: string[]): Promise<object> {
  const found: Record<string, unknown> = {};
  for (const list of lists) {
    const [row = ""] = (await skep(skepd, `${list} --format "{{json .}}"`)).split("\n");
    expect(row, list).not.toBe("");
    found[`skep ${list} --format`] = JSON.parse(row);
  }
  return found;
}

function withoutNetworkIds(spec: ServiceSpec): object {
  const Networks = spec.TaskTemplate?.Networks?.map((one) => ({ ...one, Target: "<its id>" }));
  return { ...spec, TaskTemplate: { ...spec.TaskTemplate, Networks } };
}

/** Such as `Spec.Mode.Replicated.Replicas: number`. A list has the fields of all its entries. */
function typesIn(value: unknown, path = "", types: Record<string, string> = {}): object {
  const plainType = value === null ? "null" : typeof value;
  if (path !== "") types[path] = Array.isArray(value) ? "list" : plainType;
  if (Array.isArray(value)) for (const one of value) typesIn(one, `${path}[]`, types);
  else if (isObject(value)) {
    for (const [key, one] of Object.entries(value))
      typesIn(one, path === "" ? key : `${path}.${key}`, types);
  }
  return types;
}
