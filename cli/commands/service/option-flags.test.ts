// The options that Swarm lacks, from the flags to the choice of a node, in a simulated swarm.
import { afterAll, beforeAll, expect, test } from "vitest";

import { containerOptions } from "../../../shared/model/container-options.js";
import { SimulatedSwarm } from "../../../test/setup/simulated-swarm.js";

const CREATE = "service create --detach --no-resolve-image --name";

let swarm: SimulatedSwarm;
beforeAll(async () => {
  swarm = await SimulatedSwarm.start();
  // The manager has no support for options, like a host with the process engine.
  await swarm.report("n1", { ContainerOptions: { Runtimes: ["runc"] } });
  await swarm.report("n2", {
    ContainerOptions: { Privileged: true, Runtimes: ["runsc"], Devices: ["a.com/gpu=0"] },
    Platform: { OS: "linux", Architecture: "armv7l" },
  });
});
afterAll(() => swarm[Symbol.asyncDispose]());

async function run(line: string, files = {}): Promise<void> {
  expect(await swarm.skep(line, { files })).toMatchObject({ status: 0, stderr: "" });
  await swarm.clock.advance(1000);
}

async function templateOf(name: string) {
  const { ContainerSpec, Resources } = (await swarm.service(name)).Spec.TaskTemplate ?? {};
  return {
    options: containerOptions(ContainerSpec),
    mounts: ContainerSpec?.Mounts ?? [],
    reserved: Resources?.Reservations?.GenericResources ?? [],
  };
}

test("another image has no commit", async () => {
  const labels = async () =>
    (await swarm.service("built")).Spec.TaskTemplate?.ContainerSpec?.Labels;
  await run(`${CREATE} built --container-label skep.commit=abc --container-label a=b web`);
  await run("service update --detach --env-add A=1 built");
  expect(await labels()).toEqual({ "skep.commit": "abc", a: "b" });
  await run("service update --detach --no-resolve-image --image web:2 built");
  expect(await labels()).toEqual({ a: "b" });
});

test("flags set options, leave them alone, and remove them", async () => {
  const flags = [
    "--privileged --shm-size 1m --gpus 2 --device /dev/a:/dev/b:r --device /dev/c --pull never",
    "--tmpfs /a:size=1k,mode=1770 --tmpfs /b:exec --mount type=bind,src=/h,dst=/h,bind-selinux=Z",
    "--security-opt no-new-privileges --security-opt seccomp=p.json",
  ];
  await run(`${CREATE} edit ${flags.join(" ")} web`, { "p.json": '{ "a": 1 }' });
  await run("service update --detach --env-add A=1 edit");
  expect(await templateOf("edit")).toEqual({
    options: {
      ...{ privileged: "true", "shm-size": "1048576", gpus: "reserved", pull: "never" },
      ...{ devices: ["/dev/a:/dev/b:r", "/dev/c"], tmpfs: ["/b:exec"], selinux: ["/h:Z"] },
      "security-opt": ["no-new-privileges=true", 'seccomp={"a":1}'],
    },
    mounts: [
      { Type: "bind", Source: "/h", Target: "/h" },
      { Type: "tmpfs", Target: "/a", TmpfsOptions: { SizeBytes: 1024, Mode: 0o1770 } },
    ],
    reserved: [{ DiscreteResourceSpec: { Kind: "gpu", Value: 2 } }],
  });
  const removals = [
    "--privileged=false --shm-size 0 --gpus 0 --device-rm /dev/a --pull= --mount-rm /h",
    "--tmpfs-rm /b --tmpfs-add /a:uid=7 --security-opt-rm seccomp --security-opt-rm no-new-privileges",
  ];
  await run(`service update --detach ${removals.join(" ")} edit`);
  const options = { devices: ["/dev/c"], tmpfs: ["/a:uid=7"] };
  expect(await templateOf("edit")).toEqual({ options, mounts: [], reserved: [] });
});

test.each([
  ["--privileged", ["n2"]],
  ["--ipc=host", ["n2"]],
  ["--device=/dev/fuse", ["n2"]],
  ["--security-opt=systempaths=unconfined", ["n2"]],
  ["--device=a.com/gpu=0", ["n2"]],
  ["--gpus=all", ["n2"]],
  ["--runtime=runc", ["n1"]],
  ["--platform=linux/arm/v7", ["n2"]],
  ["--shm-size=1g", ["n1", "n2"]],
])("tasks with %s run on %j", async (flag, hosts) => {
  await run(`${CREATE} placed --replicas 6 ${flag} web`);
  const nodes = new Set((await swarm.tasks("placed")).map(({ NodeID }) => NodeID));
  await run("service rm placed");
  expect(nodes).toEqual(new Set(hosts.map((host) => swarm.nodeId(host))));
});

test("a task says why it waits, and starts once a host consents", async () => {
  await run(`${CREATE} waits --constraint node.hostname!=n2 --pid host web`);
  const [task] = await swarm.tasks("waits");
  expect(task?.Status.Err).toContain(
    "no consent to pid=host (skepd --privileged-tasks allow) or no support for pid (it needs Docker and Skep 0.3.0 or later) on 2 nodes",
  );
  await swarm.report("n1", { ContainerOptions: { Privileged: true } });
  await swarm.clock.advance(1000);
  expect(await swarm.tasks("waits")).toMatchObject([{ NodeID: swarm.nodeId("n1") }]);
});

test.each([
  ["--pid container:db", 'must be host, not "container:db"'],
  ["--device fuse", "must be /dev/NAME[:TARGET][:rwm], or a CDI name"],
  ["--tmpfs /a:bind", "must be /PATH[:OPTIONS]"],
  ["--gpus device=0", "must be a number or all"],
  ["--security-opt seccomp=none.json", "cannot read none.json"],
  ["--tmpfs /a:exec --mount dst=/a", "duplicate mount point: /a"],
  ["--mount type=bind,src=/a:b,dst=/a,bind-selinux=z", "or a colon in its source"],
  ["--container-label skep.option.devices=/dev/a", "skep.option.devices: must be a list in JSON"],
  ["--container-label skep.option.privileged=yes", 'must be true, not "yes"'],
  ["--container-label skep.option.privilege=true", "write skep.option.privileged"],
])("%s is refused", async (flags, message) => {
  const { status, stderr } = await swarm.skep(`${CREATE} refused ${flags} web`);
  expect([status === 0, stderr]).toEqual([false, expect.stringContaining(message)]);
});

test("options are refused while a manager has an earlier release", async () => {
  await using mixed = await SimulatedSwarm.start();
  await mixed.report("manager1", { Release: { Version: "0.1.0", StateFormat: 4 } });
  const ContainerSpec = { Image: "web", Labels: { "skep.option.shm-size": "1" } };
  const { text } = await mixed.api.post("/services/create", { TaskTemplate: { ContainerSpec } });
  expect(text).toContain("on all managers: upgrade manager1");
  // An earlier leader would not refuse them, so the command does not send them.
  const { stderr } = await mixed.skep(`${CREATE} web --shm-size 1m web`);
  expect(stderr).toMatch(/^container options need Skep 0.3.0/);
});
