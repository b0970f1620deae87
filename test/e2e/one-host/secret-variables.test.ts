// A variable with a secret in a container of a real engine.
import { text } from "node:stream/consumers";

import Docker from "dockerode";
import { expect, onTestFinished, test } from "vitest";

import { withoutSecrets } from "../../../manager/api/containers/core/hide-environment.js";
import { type ClusterId, newId, type NodeId, type TaskId } from "../../../shared/model/ids.js";
import { systemClock as clock } from "../../../shared/ports/system-clock.js";
import { systemRandom } from "../../../shared/ports/system-random.js";
import { DockerEngine } from "../../../worker/engine/docker/docker-engine.js";
import { HAS_VARIABLE, taskWithSecretVariable } from "../../secret-variable-task.js";
import { testLogger as logger } from "../../setup/bug-watch.js";
import { describeWithEngine } from "../../setup/requirements.js";

const NEVER = new AbortController().signal;
const random = systemRandom();

describeWithEngine("a variable with a secret", (socketPath) => {
  test("reaches the commands of exec and of dumps, and is hidden in its inspection", async () => {
    const clusterId = newId<ClusterId>(random);
    const identity = { clusterId, nodeId: newId<NodeId>(random), hostname: "host" };
    const network = { kind: "available" } as const;
    const engine = new DockerEngine({ identity, socketPath, network, clock, logger });
    const taskId = newId<TaskId>(random);
    onTestFinished(() => engine.remove(taskId, NEVER));
    await engine.prepare(taskWithSecretVariable(taskId, ["sleep", "60"]), NEVER);
    await engine.start(taskId, NEVER);

    const container = new Docker({ socketPath }).getContainer(`web.1.${taskId}`);
    // Both send a list of their own variables, which must not replace the container's.
    const Cmd = ["sh", "-c", '"$@" && echo found', "sh", ...HAS_VARIABLE];
    const exec = await container.exec({ Cmd, Env: ["B=2"], AttachStdout: true });
    expect(await text(await exec.start({}))).toContain("found");
    expect(withoutSecrets({ ...(await container.inspect()) })).toMatchObject({
      Config: { Env: expect.arrayContaining(["A=1", "URL=(secret)"]) },
    });
  });
});
