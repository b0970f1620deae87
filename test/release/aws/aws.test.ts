/** A cluster on EC2: `skepd` and `skep-aws` on each host, with a stand-in for AWS on loopback. */
import { once } from "node:events";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { type AddressInfo, createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { afterEach, beforeEach, expect, onTestFinished, test } from "vitest";

import { SKEP_AWS } from "../../../deploy/lab/built-programs.js";
import { AwsServices } from "../../aws/aws-services.js";
import { eventuallyPasses } from "../../e2e/eventually.js";
import { nodesOf } from "../../e2e/nodes.js";
import { SkepdProcess } from "../../e2e/skepd-process.js";
import { type CommandLine, commandLine } from "../../setup/command-line.js";

const MANAGERS = ["i-0000000a", "i-0000000b"];
const REGISTRY = "123456789012.dkr.ecr.eu-test-1.amazonaws.com";

interface Host {
  readonly id: string;
  readonly skepd: SkepdProcess;
  readonly skepAws: CommandLine;
}

let aws: AwsServices;
let folder: string;

beforeEach(async () => {
  aws = await AwsServices.start();
  folder = await mkdtemp(join(tmpdir(), "skep-aws-"));
});
afterEach(async () => {
  await aws[Symbol.asyncDispose]();
  await rm(folder, { recursive: true });
});

/** Starts an instance with `skepd`, stopped after the test. */
async function launch(
  id: string,
  role: "manager" | "worker",
  extra: Readonly<Record<string, string>> = {},
): Promise<Host> {
  const group = aws.groups.get(`shop-${role}s`) ?? new Map<string, string>();
  aws.groups.set(`shop-${role}s`, group.set(id, "InService"));
  const settings = {
    "join-parameters": "/skep/shop/1",
    "backup-key": "/skep/shop/backup-key",
    "backup-bucket": "backups",
    "auto-scaling-groups": ["shop-managers", "shop-workers"],
    "ecr-registries": [REGISTRY],
    stack: "shop",
    "stack-resource": role,
    "metadata-endpoint": aws.metadataUrl(id),
    "aws-endpoint": aws.url,
    ...extra,
  };
  const config = join(folder, `${id}.yaml`);
  await writeFile(config, JSON.stringify(settings));
  const program = [process.execPath, SKEP_AWS, "--config", config] as const;
  const flags = ["--join-role", role, "--join-from", `exec:${program.join(" ")} join`];
  const skepd = await SkepdProcess.start({ engine: "process", hostname: id, flags });
  onTestFinished(() => skepd[Symbol.asyncDispose]());
  const env = { ...process.env, SKEP_HOST: `unix://${skepd.socketPath}` };
  return { id, skepd, skepAws: commandLine(program, env) };
}

/** As the service on managers. */
function startDuties({ skepAws }: Host): void {
  const running = skepAws.start(["run"]);
  onTestFinished(async () => {
    running.kill("SIGTERM");
    expect(await running.finished).toMatchObject({ code: 0 });
  });
}

/** Accepts connections, and never responds, as a firewall in front of a terminated instance. */
async function silentAddress(): Promise<string> {
  const server = createServer(() => undefined);
  server.unref().listen(0, "127.0.0.1");
  await once(server, "listening");
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

async function namesOf({ skepd }: Host): Promise<string[]> {
  const names = await skepd.skep.output(["node", "ls", "--format", "{{.Hostname}}"]);
  return names.split("\n").sort();
}

/** Each host starts several programs one after the other. */
const MANY_PROGRAMS = { timeout: 10 * 60_000 };

test("hosts form a cluster, and leave it before their instance ends", MANY_PROGRAMS, async () => {
  const managers = await Promise.all(MANAGERS.map((id) => launch(id, "manager")));
  const worker = await launch("i-0000000c", "worker");
  const hosts = [...managers, worker];
  await Promise.all(managers.map(({ skepAws }) => skepAws.output(["ready", "--role", "manager"])));
  await worker.skepAws.output(["ready"]);
  expect(aws.signals.sort()).toEqual([
    ...MANAGERS.map((id) => `shop manager ${id} SUCCESS`),
    "shop worker i-0000000c SUCCESS",
  ]);
  expect(await namesOf(managers[0]!)).toEqual(hosts.map(({ id }) => id));
  const service = ["service", "create", "--detach", "--name", "web", "--replicas", "4"];
  await managers[0]!.skepd.skep.output([...service, "none", "sleep", "10000"]);
  managers.forEach(startDuties);

  // The leader, and a worker that fails without a notice.
  const leader = (await nodesOf(managers[0]!.skepd)).find((line) => line.startsWith("Leader"));
  const leaving = managers.find(({ id }) => leader?.includes(id))!;
  const left = managers.find((host) => host !== leaving)!;
  await eventuallyPasses(async () => {
    await left.skepd.skep.output(["swarm", "update", "--session-limit", "1s"]);
  });
  aws.groups.get("shop-managers")!.set(leaving.id, "Terminating:Wait");
  await eventuallyPasses(async () => {
    expect([...aws.groups.get("shop-managers")!.keys()]).not.toContain(leaving.id);
  });
  expect(await namesOf(left)).toEqual(hosts.map(({ id }) => id).filter((id) => id !== leaving.id));
  await worker.skepd.kill();
  aws.groups.get("shop-workers")!.clear();
  await eventuallyPasses(async () => {
    expect(await namesOf(left)).toEqual(MANAGERS.filter((id) => id !== leaving.id));
    const replicas = await left.skepd.skep.output(["service", "ls", "--format", "{{.Replicas}}"]);
    expect(replicas).toBe("4/4");
  });
  const registries = ["registry", "ls", "--format", "{{.Server}} {{.Username}}"];
  await eventuallyPasses(async () => {
    expect(await left.skepd.skep.output(registries)).toBe(`${REGISTRY} AWS`);
    expect([...aws.objects.keys()]).toEqual(["backups/skep.backup"]);
  });
});

test("a lost cluster is restored, and a new one starts from a backup", MANY_PROGRAMS, async () => {
  const first = await launch("i-0000000a", "manager");
  await first.skepAws.output(["ready", "--role", "manager"]);
  await first.skepd.skep.output(["network", "create", "kept"]);
  await eventuallyPasses(async () => {
    expect([...aws.parameters.keys()]).toContain("/skep/shop/1/manager");
  });
  expect(await first.skepAws.output(["backup"])).toBe("Backed up to backups.");
  const { content } = aws.objects.get("backups/skep.backup")!;
  expect(Buffer.from(content).subarray(0, 8).toString()).toBe("skep-enc");
  await first.skepd.kill();

  // The second host keeps trying to join a manager that does not respond, and the third one waits for
  // the restored cluster.
  const document = aws.parameters.get("/skep/shop/1/manager")!;
  const value = document.value.replace(/\[.*\]/, JSON.stringify([await silentAddress()]));
  aws.parameters.set("/skep/shop/1/manager", { ...document, value });
  const second = await launch("i-0000000b", "manager");
  await second.skepAws.output(["restore"]);
  const third = await launch("i-0000000c", "manager");
  await third.skepAws.output(["ready", "--role", "manager"]);
  const networks = ["network", "ls", "--format", "{{.Name}}", "--filter", "name=kept"];
  expect(await third.skepd.skep.output(networks)).toBe("kept");

  const elsewhere = { "join-parameters": "/skep/shop/2", "restore-bucket": "backups" };
  const fourth = await launch("i-0000000d", "manager", elsewhere);
  await fourth.skepAws.output(["ready", "--role", "manager"]);
  expect(await fourth.skepd.skep.output(networks)).toBe("kept");
});

test("a host that its group has started is ready although the stack is complete", async () => {
  aws.stackStatus = "CREATE_COMPLETE";
  const { skepAws } = await launch("i-0000000a", "manager");
  expect(await skepAws.run(["ready", "--role", "manager"])).toMatchObject({ code: 0, stderr: "" });
});

test("without a stack in its settings, a host is ready although AWS does not answer", async () => {
  const { id, skepAws } = await launch("i-0000000a", "manager");
  await skepAws.output(["ready", "--role", "manager"]);
  const silent = { "metadata-endpoint": `http://${await silentAddress()}` };
  const settings = JSON.stringify({ "join-parameters": "/skep/shop/1", ...silent });
  await writeFile(join(folder, `${id}.yaml`), settings);
  expect(await skepAws.run(["ready", "--role", "manager"])).toMatchObject({ code: 0 });
});

test("a call ends if AWS does not answer", async () => {
  const config = join(folder, "aws.yaml");
  const settings = { "join-parameters": "/skep/shop", "metadata-endpoint": aws.metadataUrl("i-1") };
  const silent = { ...settings, "aws-endpoint": `http://${await silentAddress()}` };
  await writeFile(config, JSON.stringify(silent));
  const skepAws = commandLine([process.execPath, SKEP_AWS, "--config", config], process.env);
  expect(await skepAws.run(["join", "read", "worker"])).toMatchObject({
    code: 1,
    stderr: expect.stringMatching(/^skep-aws: .*timed out.*\n$/),
  });
});

test("errors name the cause", async () => {
  const config = join(folder, "aws.yaml");
  const skepAws = commandLine([process.execPath, SKEP_AWS, "--config", config], process.env);
  expect(await skepAws.run(["backup"])).toMatchObject({
    code: 1,
    stderr: expect.stringMatching(/^skep-aws: .*aws\.yaml: ENOENT/),
  });
  const settings = { "join-parameters": "/skep/shop", "metadata-endpoint": aws.metadataUrl("i-1") };
  await writeFile(config, JSON.stringify({ ...settings, "aws-endpoint": aws.url }));
  expect(await skepAws.run(["backup"])).toMatchObject({
    code: 1,
    stderr: "skep-aws: the settings name no backup-bucket\n",
  });
});
