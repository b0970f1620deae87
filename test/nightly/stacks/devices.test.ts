/** CDI devices, privileged tasks and shipped files, on two hosts with the newest engine. */
import { beforeAll, expect, test } from "vitest";

import { useOwnLab } from "../../e2e/cluster/labs.js";
import { eventuallyPasses } from "../../e2e/eventually.js";
import { ProjectFolder } from "../../project-folder.js";
import { describeWithLab } from "../../setup/requirements.js";

/** A device that is `/dev/zero` under another name. */
function cdiSpec(kind: string, names: readonly string[]): string {
  const devices = names.map((name) => {
    const path = `/dev/${kind}${name}`;
    return { name, containerEdits: { deviceNodes: [{ path, hostPath: "/dev/zero" }] } };
  });
  return JSON.stringify({ cdiVersion: "0.6.0", kind: `example.com/${kind}`, devices });
}

describeWithLab("a host with devices", () => {
  const cluster = useOwnLab({ hosts: 2, managers: 1, engine: "newest" });

  async function restartHost2(flags: readonly string[]): Promise<void> {
    await cluster.lab.stop("host2", "skepd");
    await cluster.lab.start("host2", "skepd", { flags });
  }

  beforeAll(async () => {
    await cluster.relaxFailureDetection();
    await cluster.lab.stop("host2", "dockerd");
    for (const [kind, names] of [
      ["gpu", ["0", "1"]],
      ["fpga", ["0"]],
    ] as const) {
      const script = `mkdir -p /run/cdi && echo '${cdiSpec(kind, names)}' > /run/cdi/${kind}.json`;
      await cluster.run("host2", ["sh", "-c", script]);
    }
    await cluster.lab.start("host2", "dockerd");
    await restartHost2(["--generic-resource", "fpga=example.com/fpga=0"]);
  });

  async function deploy(
    services: Readonly<Record<string, string>>,
    ...flags: string[]
  ): Promise<void> {
    const common =
      "image: skep/busybox:1, pull_policy: never, command: sleep 10000, stop_signal: SIGKILL";
    const lines = Object.entries(services).map(
      ([name, keys]) => `  ${name}: { ${common}, ${keys} }`,
    );
    using folder = new ProjectFolder({
      "compose.yaml": ["services:", ...lines].join("\n"),
    });
    folder.write("scripts/show", "#!/bin/sh\necho shipped", 0o755);
    await cluster.skepOn("host1").output(["deploy", "--prune", "-c", folder.composeFile, ...flags]);
  }

  /** The output of the script in each task, all of which must be on host2. */
  async function outputs(service: string, script: string): Promise<string[]> {
    const containers = await cluster.containersOf(`myshop_${service}`, "myshop_default");
    expect(new Set(containers.map(({ host }) => host))).toEqual(new Set(["host2"]));
    return (await Promise.all(containers.map((one) => cluster.within(one, script)))).sort();
  }

  test("made-up CDI devices reach their tasks, which go where they are", async () => {
    const reserved = "[{ discrete_resource_spec: { kind: fpga, value: 1 } }]";
    await deploy({
      one: "gpus: [{ count: 1 }], scale: 2",
      all: "gpus: all",
      named: "devices: [example.com/gpu=1], volumes: [./scripts:/scripts:ro]",
      declared: `deploy: { resources: { reservations: { generic_resources: ${reserved} } } }`,
    });
    expect(await outputs("one", "echo /dev/gpu*")).toEqual(["/dev/gpu0", "/dev/gpu1"]);
    expect(await outputs("all", "echo /dev/gpu*")).toEqual(["/dev/gpu0 /dev/gpu1"]);
    expect(await outputs("named", "echo /dev/gpu*; /scripts/show")).toEqual(["/dev/gpu1\nshipped"]);
    expect(await outputs("declared", "head -c 3 /dev/fpga0 | wc -c")).toEqual(["3"]);
  });

  test("a privileged task waits for the consent of a host", async () => {
    await deploy({ root: "privileged: true" }, "--detach");
    await eventuallyPasses(async () => {
      expect(await cluster.docker(["service", "ps", "--no-trunc", "myshop_root"])).toContain(
        "no consent to privileged (skepd --privileged-tasks allow) on 2 nodes",
      );
    });
    await restartHost2(["--privileged-tasks", "allow"]);
    await eventuallyPasses(async () => {
      expect(await outputs("root", "cat /proc/mounts")).toEqual([
        expect.stringContaining(" /sys sysfs rw"),
      ]);
    });
  });
});
