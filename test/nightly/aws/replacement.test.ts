/** Managers with systemd, Docker and cloud-init are replaced, with a stand-in for AWS on loopback. */
import { execFileSync } from "node:child_process";
import { createHash } from "node:crypto";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { expect, onTestFinished, test } from "vitest";

import { ROOT } from "../../../deploy/package/package-error.js";
import { IMAGE } from "../../../deploy/provision/image.mjs";
import { AwsServices } from "../../aws/aws-services.js";
import { fillUserData } from "../../aws/cloud-init.js";
import { prepareInstance } from "../../aws/instance.js";
import { eventually, eventuallyPasses } from "../../e2e/eventually.js";
import { PrivateSystem } from "../../e2e/private-system.js";
import { patienceMs } from "../../setup/patience.js";
import { describeIf } from "../../setup/requirements.js";

/** Each start adds a line with the name of its host. */
const CREATE_DATABASE = [
  ...["service", "create", "--name", "db", "--constraint", "node.labels.holds==db"],
  ...["--mount", "source=data,target=/data", "--env", "HOST={{.Node.Hostname}}"],
  ...["--stop-signal", "SIGKILL", IMAGE, "sh", "-c", "echo $HOST >>/data/hosts; exec sleep 1000"],
];

/** It stops all services as a shutdown does, but the system stays, and answers probes. */
const BEGIN_SHUTDOWN = `set -e
printf '[Unit]\\nDefaultDependencies=no\\nRequires=shutdown.target\\n' >/run/systemd/system/end.target
systemctl daemon-reload
systemctl start --no-block end.target`;

class Managers {
  readonly group = new Map<string, string>();
  readonly #aws: AwsServices;
  readonly #hub: PrivateSystem;
  readonly #packagePath = buildPackage();

  constructor(aws: AwsServices, hub: PrivateSystem) {
    this.#aws = aws;
    this.#hub = hub;
    aws.groups.set("managers", this.group);
  }

  /** Resolves when cloud-init has ended, whatever its result is. */
  async launch(number: number, checksum?: string): Promise<PrivateSystem> {
    const [id, aws, packagePath] = [`i-${number}`, this.#aws, this.#packagePath];
    this.group.set(id, "Pending:Wait");
    const userData = fillUserData({
      ...{ Role: "manager", AutoScalingGroups: "managers", LaunchGroup: "managers" },
      ...{ BackupBucket: "", RestoreBucket: "", EcrRegistries: "", SessionAgent: "" },
      TrustedProxies: "",
      ...{ JoinParameters: "/skep/shop/1", Package: "s3://packages/skep.deb" },
      PackageSha256:
        checksum ?? createHash("sha256").update(readFileSync(packagePath)).digest("hex"),
    });
    const system = await boot();
    const relay = await prepareInstance(system, { id, userData, packagePath, aws });
    onTestFinished(() => void relay.close());
    await system.connect(this.#hub, `192.0.2.${number}`);
    await system.program("cloud-init").run(["init"]);
    return system;
  }
}

describeIf("on hosts with systemd", PrivateSystem.obstacle ?? PrivateSystem.dockerObstacle, () => {
  const name = "a failed replacement is abandoned, and the next one gets the vote and the volume";
  test(name, { timeout: patienceMs(10 * 60_000) }, async () => {
    await using aws = await AwsServices.start();
    const managers = new Managers(aws, await boot());
    await managers.launch(1);
    const [second, third] = [await managers.launch(2), await managers.launch(3)];
    const skep = second.program("skep");
    const nodes = () => skep.output(["node", "ls", "--format", "{{.Hostname}} {{.Status}}"]);
    expect([...managers.group.values()]).toEqual(["InService", "InService", "InService"]);
    for (const [node, holds] of Object.entries({ "i-1": "db", "i-2": "web", "i-3": "web" }))
      await skep.output(["node", "update", "--label-add", `holds=${holds}`, node]);
    await skep.output(CREATE_DATABASE);

    aws.stackStatus = "UPDATE_IN_PROGRESS";
    managers.group.set("i-1", "Terminating:Wait");
    await managers.launch(4, "0".repeat(64));
    expect(aws.hookCalls).toContain("i-4 ABANDON");
    expect(aws.signals.at(-1)).toBe("Stack StackResource i-4 FAILURE");
    await eventually("the leader holds the first instance", () =>
      Promise.resolve(aws.hookCalls.find((call) => call === "i-1 HEARTBEAT")),
    );
    expect(await skep.output(["service", "ls", "--format", "{{.Replicas}}"])).toBe("1/1");

    aws.stackStatus = "UPDATE_ROLLBACK_COMPLETE";
    const fifth = await managers.launch(5);
    await eventuallyPasses(async () => {
      expect(await nodes()).toBe("i-2 Ready\ni-3 Ready\ni-5 Ready");
      expect([...managers.group].map((entry) => entry.join(" "))).toEqual(
        ["i-2", "i-3", "i-5"].map((id) => `${id} InService`),
      );
      const voters = await skep.output(["node", "ls", "--format", "{{.ManagerStatus}}"]);
      expect(voters.split("\n").sort()).toEqual(["Leader", "Reachable", "Reachable"]);
      const hosts = "/var/lib/docker/volumes/data/_data/hosts";
      expect(await fifth.program("cat").output([hosts])).toBe("i-1\ni-5");
    });

    await fifth.program("systemctl").output(["restart", "skepd"]);
    await eventuallyPasses(async () => expect(await nodes()).toContain("i-5 Ready"));
    for (const host of [second, third, fifth])
      expect(await host.program("journalctl").output(["-u", "skepd"])).not.toContain("shuts down");

    // The leader's host shuts down, which is the harder case: it must report that to the next leader.
    const format = ["--format", "{{if .ManagerStatus.Leader}}{{.Description.Hostname}}{{end}}"];
    const hosts = new Map(Object.entries({ "i-2": second, "i-3": third, "i-5": fifth }));
    const leader = await skep.output(["node", "inspect", ...format, ...hosts.keys()]);
    const other = (leader === "i-2" ? third : second).program("skep");
    await hosts.get(leader)!.program("sh").output(["-c", BEGIN_SHUTDOWN]);
    await eventuallyPasses(async () => {
      const status = ["--format", "{{.Status.State}}: {{.Status.Message}}"];
      expect(await other.output(["node", "inspect", ...status, leader])).toBe(
        "down: the host shuts down",
      );
    });
  });
});

function buildPackage(): string {
  const folder = mkdtempSync(join(tmpdir(), "skep-deb-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const program = join(ROOT, "dist", "deploy", "package", "main.js");
  const args = [program, "--only", "deb", "--uncompressed", "--node", "own", "--dir", folder];
  return execFileSync(process.execPath, args, { encoding: "utf8" }).trim();
}

async function boot(): Promise<PrivateSystem> {
  const system = await PrivateSystem.boot();
  onTestFinished(() => system[Symbol.asyncDispose]());
  return system;
}
