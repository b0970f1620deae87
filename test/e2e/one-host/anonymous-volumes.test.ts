// How the agent hands anonymous volumes over and keeps them, against a real engine.
import { readFile, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";

import Docker from "dockerode";
import { expect, onTestFinished, test } from "vitest";

import { EngineClient } from "../../../shared/engine/engine-client.js";
import {
  type ClusterId,
  newId,
  type NodeId,
  type ServiceId,
  type TaskId,
} from "../../../shared/model/ids.js";
import { STACK_LABEL } from "../../../shared/model/stack.js";
import { systemClock as clock } from "../../../shared/ports/system-clock.js";
import { systemRandom } from "../../../shared/ports/system-random.js";
import { AnonymousVolumes } from "../../../worker/engine/docker/anonymous-volumes.js";
import { DockerEngine } from "../../../worker/engine/docker/docker-engine.js";
import { VolumeList } from "../../../worker/engine/docker/volume-list.js";
import type { TaskRun } from "../../../worker/engine/engine.js";
import { ProjectFolder } from "../../project-folder.js";
import { testLogger as logger } from "../../setup/bug-watch.js";
import { describeWithEngine } from "../../setup/requirements.js";
import { eventuallyPasses } from "../eventually.js";
import { imageWithVolume } from "../image-with-volume.js";

const NEVER = new AbortController().signal;
const random = systemRandom();
const identity = {
  clusterId: newId<ClusterId>(random),
  nodeId: newId<NodeId>(random),
  hostname: "host",
};
const serviceId = newId<ServiceId>(random);

/** A task that adds a row to `/data`, and leaves `/unused` empty. */
function taskOf(Image: string, inheritedVolumes: readonly string[] = []): TaskRun {
  const ContainerSpec = {
    Image,
    Command: ["sh", "-c", "echo row >>/data/rows; sleep 1000"],
    Labels: { [STACK_LABEL]: "shop" },
    Mounts: [{ Type: "volume" as const, Target: "/unused" }],
  };
  const template = { ContainerSpec, Networks: [{ Target: "none" }] };
  return {
    taskId: newId<TaskId>(random),
    serviceId,
    slot: 1,
    hostPorts: [],
    inheritedVolumes,
    template: { serviceId, revision: 1, serviceName: "shop_db", serviceLabels: {}, template },
  };
}

describeWithEngine("anonymous volumes", (socketPath) => {
  const options = { identity, socketPath, network: { kind: "available" }, clock, logger } as const;

  async function startAgent(folder: string) {
    const client = new EngineClient(() => socketPath, clock);
    const anonymous = new AnonymousVolumes({
      client,
      identity,
      path: join(folder, "known.json"),
      // Each task seems to have run long enough for its first write.
      clock: { ...clock, wallMs: () => clock.wallMs() + 60_000 },
      logger,
    });
    const volumes = new VolumeList({ client, anonymous, onChange: () => undefined, logger });
    const engine = new DockerEngine({ ...options, volumes });
    await engine.describe(NEVER);
    return { engine, reported: () => volumes.reported?.AnonymousVolumes ?? [] };
  }

  test("of an earlier release go to one task at a time, and outlast all containers", async () => {
    using folder = new ProjectFolder({});
    const docker = new Docker({ socketPath });
    const image = await imageWithVolume(socketPath);
    // Like the engine of 0.4.0, this one knows nothing of anonymous volumes.
    const earlier = new DockerEngine(options);
    onTestFinished(async () => {
      for (const taskId of await earlier.list(NEVER)) await earlier.remove(taskId, NEVER);
    });
    const old = taskOf(image);
    await earlier.prepare(old, NEVER);
    await earlier.start(old.taskId, NEVER);

    const { engine, reported } = await startAgent(folder.path);
    const volumeAt = (path: string) =>
      docker.getVolume(reported().find(({ Target }) => Target === path)!.Name);
    const data = volumeAt("/data");
    const unused = volumeAt("/unused");
    const rows = join((await data.inspect()).Mountpoint, "rows");
    await eventuallyPasses(async () => expect(await readFile(rows, "utf8")).toBe("row\n"));
    const untouched = async (): Promise<unknown> => {
      await engine.describe(NEVER);
      return Object.fromEntries(reported().map(({ Target, Untouched }) => [Target, Untouched]));
    };
    await eventuallyPasses(async () =>
      expect(await untouched()).toEqual({ "/data": false, "/unused": true }),
    );
    const next = taskOf(image, [data.name, unused.name]);
    await engine.prepare(next, NEVER);
    expect(reported().map(({ Tasks }) => Tasks.includes(next.taskId))).toEqual([true, true]);
    await expect(engine.start(next.taskId, NEVER)).rejects.toThrow("another task still uses");
    // The managers decide on a move when they learn of the task's end, so the report must be as new.
    const late = join((await unused.inspect()).Mountpoint, "late");
    await writeFile(late, "");
    await engine.stop(old.taskId, { graceMs: 0 }, NEVER);
    expect(reported().map(({ Untouched }) => Untouched)).toEqual([false, false]);
    await rm(late);
    await engine.start(next.taskId, NEVER);
    await eventuallyPasses(async () => expect(await readFile(rows, "utf8")).toBe("row\nrow\n"));

    // The engine would remove the volumes with the container that has created them.
    await engine.remove(next.taskId, NEVER);
    await engine.remove(old.taskId, NEVER);
    const restarted = await startAgent(folder.path);
    expect(restarted.reported()).toMatchObject([
      { Name: data.name, Slot: "shop_db.1", Target: "/data" },
    ]);
    await expect(unused.inspect()).rejects.toThrow("no such volume");
    await data.remove();
  });
});
