import { existsSync } from "node:fs";
import { readFile } from "node:fs/promises";

import { expect, test } from "vitest";

import type { ClusterId, NodeId, ServiceId, TaskId } from "../../../shared/model/ids.js";
import { silentLogger } from "../../../shared/ports/logger.js";
import { ManualClock } from "../../../shared/ports/manual-clock.js";
import { reply, ScriptedEngine } from "../../../test/scripted-engine.js";
import { describeIf } from "../../../test/setup/requirements.js";
import { revealed } from "../../../test/setup/revealed.js";
import { sampleConfig, sampleSecret } from "../../../test/store/samples.js";
import type { TaskRun } from "../engine.js";
import { DockerEngine } from "./docker-engine.js";
import { containerRoot, type EngineInfo } from "./engine-description.js";

const TASK = "t1" as TaskId;
const IDENTITY = {
  clusterId: "c" as ClusterId,
  nodeId: `file-mounts-${process.pid}` as NodeId,
  hostname: "host-a",
};
const LABELS = {
  "skep.cluster.id": IDENTITY.clusterId,
  "skep.node.id": IDENTITY.nodeId,
  "skep.task.id": TASK,
};
const NEVER = new AbortController().signal;
const NO_MEMORY = existsSync("/dev/shm") ? undefined : "this machine has no /dev/shm";

function taskRun(): TaskRun {
  const serviceId = "s" as ServiceId;
  const File = { Name: "x", UID: "0", GID: "0", Mode: 0o444 };
  const [secret, config] = [sampleSecret("password"), sampleConfig("conf")];
  const ContainerSpec = {
    Image: "a",
    Secrets: [
      { SecretID: secret.id, SecretName: "password", File },
      { SecretID: secret.id, SecretName: "password", File: { ...File, Name: "/etc/y" } },
    ],
    Configs: [{ ConfigID: config.id, ConfigName: "conf", File: { ...File, Name: "sub/z" } }],
  };
  const service = { serviceId, revision: 1, serviceName: "web", serviceLabels: {} };
  return {
    ...{ taskId: TASK, serviceId, slot: 1, hostPorts: [] },
    template: { ...service, template: { ContainerSpec } },
    dependencies: { secrets: [secret], configs: [config] },
  };
}

interface Created {
  readonly HostConfig: {
    readonly Mounts: readonly { readonly Source: string; readonly Target: string }[];
  };
}

describeIf("secrets and configs of a container", NO_MEMORY, () => {
  test("are mounted from memory, and empty when it has ended", async () => {
    let created: Created | undefined;
    const scripted = await ScriptedEngine.listen((request, response) => {
      const url = request.url ?? "";
      if (url.includes("/containers/create")) {
        let body = "";
        request.on("data", (part: Buffer) => (body += part.toString()));
        request.on("end", () => {
          created = JSON.parse(body) as Created;
          reply(response, 201, { Id: "c1" });
        });
      } else if (url.includes("/containers/c1/json")) {
        const State = { Status: "exited", Running: false, Pid: 0, ExitCode: 0, Error: "" };
        reply(response, 200, {
          Id: "c1",
          State,
          Config: { Labels: LABELS },
          ...created?.HostConfig,
        });
      } else reply(response, 200, url.includes("/containers/json") ? [] : {});
    });
    const engine = new DockerEngine({
      identity: IDENTITY,
      socketPath: scripted.socketPath,
      network: { kind: "unavailable", reason: "not needed" },
      clock: new ManualClock(),
      logger: silentLogger,
    });
    await engine.prepare(taskRun(), NEVER);
    const mounts = created?.HostConfig.Mounts ?? [];
    expect(mounts.map(({ Target }) => Target)).toEqual(["/run/secrets/x", "/etc/y", "/sub/z"]);
    for (const { Source } of mounts) expect(await readFile(Source, "utf8")).toBe("hunter2");
    expect(revealed(created, "hunter2")).toEqual([]);

    await engine.observe(TASK, NEVER);
    for (const { Source } of mounts) expect(await readFile(Source, "utf8")).toBe("");
    await engine.release(TASK);
    expect(mounts.filter(({ Source }) => !existsSync(Source))).toEqual([]);
    // Found without its container too, so that nothing is left after a crash.
    expect(await engine.list(NEVER)).toEqual([TASK]);
    await engine.remove(TASK, NEVER);
    expect(mounts.filter(({ Source }) => existsSync(Source))).toEqual([]);
    expect(await engine.list(NEVER)).toEqual([]);
    await scripted.close();
  });
});

test.each([
  [[], "/var/lib/docker", 0],
  [["name=seccomp,profile=default", "name=userns"], "/var/lib/docker/100000.100001", 100_000],
  [["name=seccomp"], "/var/lib/docker/1.1", 0],
])("root in containers, with %j and %s, is user %i", (SecurityOptions, DockerRootDir, uid) => {
  const root = containerRoot({ SecurityOptions, DockerRootDir } as unknown as EngineInfo);
  expect(root.uid).toBe(uid);
});
