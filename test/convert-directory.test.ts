// `skep volume convert`. The simulation of releases has the loss of the leader and of the host.
import { afterEach, beforeEach, expect, test } from "vitest";

import { FailedPreconditionError } from "../shared/errors/cluster-error.js";
import { nodeHostname } from "../shared/model/node.js";
import { ReleasedProject } from "./setup/released-project.js";
import { SimulatedDisks } from "./setup/simulated-disks.js";

const APP = `services:
  web: { image: web, volumes: [/srv/app:/data] }
  worker: { image: worker, volumes: [/srv/app/queue:/queue] }
`;

let project: ReleasedProject;
let disks: SimulatedDisks;

beforeEach(async () => {
  disks = new SimulatedDisks();
  project = await ReleasedProject.start({ volumes: disks });
  disks.swarm = project.swarm;
  for (const host of ["manager1", "n1", "n2"])
    await project.swarm.report(host, { ContainerOptions: {} });
  disks.paths.add("n2:/srv/app").add("n2:/srv/app/queue");
  await project.deployed(APP);
});
afterEach(() => project[Symbol.asyncDispose]());

function convert(words = "/srv/app") {
  const { composeFile, files } = project.folder;
  return project.swarm.skep(`volume convert ${words}`, {
    files,
    env: { COMPOSE_FILE: composeFile },
  });
}

/** `HOST SOURCE` of each running task. */
function running(): string[] {
  const { state } = project;
  return state
    .tasks()
    .filter(({ status }) => status.state === "running")
    .map(({ nodeId, revision, serviceId }) => {
      const { Mounts = [] } = state.revision(serviceId, revision)!.template.ContainerSpec!;
      return `${nodeHostname(state.node(nodeId!)!)} ${Mounts[0]?.Source}`;
    })
    .sort();
}

test("copies the directory while its services are stopped, and later deployments keep the volume", async () => {
  const plan = await convert("--plan /srv/app/");
  expect(plan.stdout).toContain("copy /srv/app of n2 to volume myshop_srv-app\n");
  expect(plan.stdout + plan.stderr).not.toMatch(/without its data|n1|manager1/);
  const meanwhile: string[] = [];
  disks.duringImport = () => Promise.resolve(meanwhile.push(...running()));
  const { status, stderr } = await convert();
  expect(status, stderr).toBe(0);
  expect(meanwhile).toEqual([]);
  expect(disks.filled.get("myshop_srv-app")).toEqual({ host: "n2", content: ["/srv/app"] });
  expect(running()).toEqual(["n2 myshop_srv-app", "n2 myshop_srv-app-queue"]);
  expect((await project.deployed(APP)).stdout).toContain("Plan: nothing has changed");
  await project.swarm.clock.advance(20_000);
  expect((await project.swarm.skep("rollback -p myshop 1")).stderr).toContain(
    "would return to /srv/app",
  );
});

test("keeps other deployments out, and gives a scheduled job the volume before any service starts", async () => {
  const job =
    "  job: { image: job, x-schedule: '@yearly', volumes: [/srv/app:/j], depends_on: [web] }\n";
  await project.deployed(APP + job);
  let answer = "";
  disks.duringImport = async () => {
    answer = (
      await project.swarm.api.post("/skep/v1/stacks/myshop/deployments/other/begin", {
        Rollback: {},
      })
    ).text;
  };
  const writes: (string | undefined)[] = [];
  project.swarm.api.store.watch(({ events }) => {
    for (const event of events)
      if (event.type === "revision" && event.after)
        writes.push(event.after.template.ContainerSpec?.Image);
  });
  expect((await convert()).status).toBe(0);
  expect(JSON.parse(answer)).toMatchObject({ IsGranted: false });
  expect(writes.join(" ")).toMatch(/^job\S* web\S* worker\S*$/);
});

test("starts the services on the directory if a copy fails, and names the copy that is left", async () => {
  disks.duringImport = (path) =>
    path === "/srv/app"
      ? Promise.resolve()
      : Promise.reject(new FailedPreconditionError("the disk is full"));
  const { status, stderr } = await convert();
  expect(status).toBe(1);
  expect(stderr).toMatch(/the disk is full[^]*skep volume rm myshop_srv-app`/);
  expect(running()).toEqual(["n2 /srv/app", "n2 /srv/app/queue"]);
  expect((await project.deployed(APP)).stdout).toContain("Plan: nothing has changed");
  expect((await convert()).stderr).toContain("myshop_srv-app exists already");
});

test("is refused before any stop if a task could stay on the directory, or would be of another version", async () => {
  const tasks = await project.taskIds("web");
  const refusal = async (compose: string, path?: string): Promise<string> => {
    project.folder.write("compose.yaml", compose);
    return (await convert(path)).stderr;
  };
  expect(await refusal(APP, "/srv/app/queue")).toContain("is a part of /srv/app");
  expect(await refusal(APP.replace(/ {2}worker.*/, ""))).toContain("myshop_worker mounts /srv/app");
  expect(await refusal(APP.replace("image: web", "image: web:2"))).toContain(
    "another version of myshop_web",
  );
  expect(
    await refusal(
      APP.replace("image: web", "image: web, deploy: { replicas: 2, labels: [skep.canary=1] }"),
    ),
  ).toContain("myshop_web has canaries");
  const Imports = [{ Path: "/srv/app", Directory: "/srv/app", Volume: "myshop_a" }];
  const call = { path: "/skep/v1/stacks/myshop/deployments/plan", body: { Services: [], Imports } };
  expect((await project.swarm.api.callAs("operator", call)).status).toBe(403);
  expect([await project.taskIds("web"), disks.filled.size]).toEqual([tasks, 0]);
});
