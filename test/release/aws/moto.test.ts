/**
 * moto, an imitation of AWS by others, creates the stack and answers the calls of `skep-aws`. It lacks
 * lifecycle actions, signals, logins to ECR and rules for IPsec, and it starts no real instances.
 */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { parse } from "yaml";

import { awsAccess } from "../../../deploy/aws/host/aws-access.js";
import { InstanceGroups } from "../../../deploy/aws/host/instance-groups.js";
import { InstanceMetadata } from "../../../deploy/aws/host/instance-metadata.js";
import { SKEP_AWS } from "../../../deploy/lab/built-programs.js";
import { AwsServices } from "../../aws/aws-services.js";
import { offlineEnvironment, provideTools, startMoto, toolsObstacle } from "../../aws/aws-tools.js";
import type { UserData } from "../../aws/cloud-init.js";
import { importResticImage } from "../../backups/restic-image.js";
import { eventuallyPasses } from "../../e2e/eventually.js";
import { SkepdProcess } from "../../e2e/skepd-process.js";
import { pushSample, sampleImage } from "../../samples/images.js";
import { commandLine } from "../../setup/command-line.js";
import { describeIf, describeWithEngine } from "../../setup/requirements.js";

const TEMPLATE = new URL("../../../deploy/aws/skep.template.yaml", import.meta.url);
/** moto has the zones of this region only. */
const REGION = "us-east-1";
/** With them, restic asks no metadata address. */
const RESTIC_KEYS = "backup-variables: [AWS_ACCESS_KEY_ID=moto, AWS_SECRET_ACCESS_KEY=moto]\n";

const folder = mkdtempSync(join(tmpdir(), "skep-moto-"));
let python: string;
let endpoint: string;
/** Only its metadata service is used. */
let metadata: AwsServices;

/** Runs the command line of AWS. @returns what the query selects from the answer */
async function aws<T>(command: string, query = "@"): Promise<T> {
  const env = { ...offlineEnvironment(endpoint), HOME: folder };
  const flags = ["--endpoint-url", endpoint, "--region", REGION, "--query", query];
  const cli = commandLine([python, "-m", "awscli", ...flags], env);
  return JSON.parse((await cli.output(command.split(" "))) || "null") as T;
}

async function createStack(name: string, values: Readonly<Record<string, string>>): Promise<void> {
  const Image = await aws<string>("ec2 describe-images", "Images[0].ImageId");
  const all = {
    PackageBucket: "b",
    PackageKey: "k",
    PackageSha256: "0".repeat(64),
    Image,
    ...values,
  };
  const parameters = Object.entries(all).map(
    ([key, value]) => `ParameterKey=${key},ParameterValue=${value}`,
  );
  const template = parse(readFileSync(TEMPLATE, "utf8")) as { Resources: Record<string, unknown> };
  // In a stack, moto knows only listeners for HTTP.
  delete template.Resources["Listener"];
  const path = join(folder, "template.json");
  writeFileSync(path, JSON.stringify(template));
  const flags = `--capabilities CAPABILITY_IAM --parameters ${parameters.join(" ")}`;
  await aws(
    `cloudformation create-stack --stack-name ${name} --template-body file://${path} ${flags}`,
  );
}

/** Starts a host with the settings that the stack has put into the user-data of its instance. */
async function launch(instanceId: string, role: "manager" | "worker", engineSocket?: string) {
  const attribute = `ec2 describe-instance-attribute --attribute userData --instance-id ${instanceId}`;
  const userData = Buffer.from(await aws<string>(attribute, "UserData.Value"), "base64");
  const { write_files: files } = parse(userData.toString()) as UserData;
  const config = join(folder, `${instanceId}.yaml`);
  const endpoints = `metadata-endpoint: ${metadata.metadataUrl(instanceId)}\naws-endpoint: ${endpoint}\n`;
  writeFileSync(
    config,
    files.find(({ path }) => path.endsWith("/aws.yaml"))!.content +
      endpoints +
      (engineSocket === undefined ? "" : RESTIC_KEYS),
  );
  const program = [process.execPath, SKEP_AWS, "--config", config] as const;
  const flags = ["--join-role", role, "--join-from", `exec:${program.join(" ")} join`];
  const engine =
    engineSocket === undefined
      ? ({ engine: "process" } as const)
      : ({ engine: "docker", engineSocket } as const);
  const skepd = await SkepdProcess.start({ ...engine, hostname: instanceId, flags });
  onTestFinished(() => skepd[Symbol.asyncDispose]());
  const env = { ...process.env, SKEP_HOST: `unix://${skepd.socketPath}` };
  return { skepd, skepAws: commandLine(program, env) };
}

async function groupsOf(stack: string): Promise<InstanceGroups> {
  const access = await awsAccess(
    { awsEndpoint: endpoint },
    new InstanceMetadata(metadata.metadataUrl("i-1")),
  );
  return new InstanceGroups(access, [`${stack}-managers`, `${stack}-workers`]);
}

afterAll(() => {
  rmSync(folder, { recursive: true });
});

describeIf("moto", toolsObstacle, () => {
  beforeAll(async () => {
    python = await provideTools();
    metadata = await AwsServices.start();
    metadata.region = REGION;
    return () => metadata[Symbol.asyncDispose]();
  });

  test("creates the stack, in which hosts form a cluster, back it up and restore it", async () => {
    endpoint = await startMoto(python);
    await createStack("shop", {});
    const groups = await groupsOf("shop");
    const { instances, isComplete } = await groups.list();
    expect(isComplete).toBe(true);
    const described = instances.map(({ group, isCurrent, state }) => [
      group.size,
      state,
      isCurrent,
    ]);
    expect(described).toEqual(Array.from({ length: 6 }, () => [3, "in-service", true]));
    const [first, second, , worker] = instances.map(({ id }) => id) as [
      string,
      string,
      string,
      string,
    ];

    const [manager, joined] = [await launch(first, "manager"), await launch(worker, "worker")];
    await manager.skepAws.output(["ready", "--role", "manager"]);
    await joined.skepAws.output(["ready"]);
    await manager.skepd.skep.output(["network", "create", "kept"]);
    await manager.skepAws.output(["backup"]);
    await manager.skepd.kill();
    const restored = await launch(second, "manager");
    await restored.skepAws.output(["restore"]);
    const networks = ["network", "ls", "--format", "{{.Name}}", "--filter", "name=kept"];
    expect(await restored.skepd.skep.output(networks)).toBe("kept");

    await groups.replace(instances[0]!);
    const after = (await groups.list()).instances;
    expect(after.filter(({ state }) => state !== "in-service").map(({ id }) => id)).toEqual([
      first,
    ]);
  });

  describeWithEngine("with restic", (engineSocket) => {
    test("in two zones, the leader sets up a repository that restores cluster and images", async () => {
      endpoint = await startMoto(python);
      await createStack("shop", { Zones: "2", Workers: "2", MaxWorkers: "2" });
      const group =
        "autoscaling describe-auto-scaling-groups --auto-scaling-group-names shop-workers";
      expect(await aws(group, "AutoScalingGroups[0].AvailabilityZones")).toHaveLength(2);
      const { instances } = await (await groupsOf("shop")).list();
      const { skepAws, skepd } = await launch(instances[0]!.id, "manager", engineSocket);
      await skepAws.output(["ready", "--role", "manager"]);
      await importResticImage(skepd.docker);
      const duties = skepAws.start(["run"]);
      onTestFinished(() => duties.kill("SIGKILL"));
      await eventuallyPasses(async () => {
        expect(await skepd.skep.output(["backup", "ls"])).toMatch(/@cluster.* ago .* ok$/m);
      });
      await pushSample(skepd.socketPath, "app:1", sampleImage());
      await skepAws.output(["backup"]);
      await skepd.kill();
      const restored = await launch(instances[1]!.id, "manager", engineSocket);
      expect(await restored.skepAws.output(["restore"])).toMatch(
        /cannot wait for a host that joined after the backup.*The state is that of/s,
      );
      await eventuallyPasses(async () => {
        const images = ["image", "ls", "--format", "{{.Name}} {{.Copies}}"];
        expect(await restored.skepd.skep.output(images)).toBe("skep.internal/app:1 1/1");
      });
    });
  });
});
