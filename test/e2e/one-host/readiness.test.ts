// Readiness probes against containers of a real engine.
import Docker from "dockerode";
import { expect, inject, onTestFinished, test } from "vitest";

import { EngineClient } from "../../../shared/engine/engine-client.js";
import type { TaskId } from "../../../shared/model/ids.js";
import { maskVariables } from "../../../shared/model/mask-variables.js";
import type { Probe } from "../../../shared/model/readiness.js";
import { systemClock } from "../../../shared/ports/system-clock.js";
import { containerProber } from "../../../worker/engine/docker/container-prober.js";
import { describeWithEngine } from "../../setup/requirements.js";
import { eventuallyPasses, WAIT_TIMEOUT_MS } from "../eventually.js";

const provided = inject("engine");
const socketPath = provided.kind === "ready" ? provided.socket : "";
const NEVER = new AbortController().signal;

async function proberOf(script: string) {
  const container = await new Docker({ socketPath }).createContainer({
    Image: "skep/busybox:1",
    Cmd: ["sh", "-c", script],
  });
  onTestFinished(async () => {
    await container.remove({ force: true });
  });
  await container.start();
  const { Id: containerId, State } = await container.inspect();
  const task = { taskId: "probed" as TaskId, containerId, pid: State.Pid, address: undefined };
  const prober = containerProber(new EngineClient(() => socketPath, systemClock), systemClock, {
    ...task,
    mask: (text) => maskVariables(text, ["PW=first-s3cret"]),
  });
  return async (probe: Probe, timeoutMs = WAIT_TIMEOUT_MS) =>
    (await prober(probe, timeoutMs, NEVER))?.detail;
}

describeWithEngine("readiness probes", () => {
  test("a refused port says where the program listens", async () => {
    const probe = await proberOf("httpd -p 127.0.0.1:81; httpd -f -p 82");
    await eventuallyPasses(async () =>
      expect(await probe({ kind: "tcp", port: 82 })).toBeUndefined(),
    );
    expect(await probe({ kind: "tcp", port: 81 })).toContain("listens on 127.0.0.1:81 only");
    expect(await probe({ kind: "tcp", port: 80 })).toBe("it listens on ports 81, 82, not on 80");
  });

  test("a command gives its output, and one that hangs does not keep the task from being ready", async () => {
    const probe = await proberOf("sleep 600");
    const command = (script: string): Probe => ({ kind: "command", command: ["sh", "-c", script] });
    expect(await probe(command("echo later >&2; exit 3"))).toBe("its check exits with 3: later");
    expect(await probe(command("echo first-s3cret; false"))).toBe("its check exits with 1: ${PW}");
    expect(await probe(command("sleep 600; true"), 200)).toBe("its check takes more than 0.2s");
    await eventuallyPasses(async () => expect(await probe(command("true"))).toBeUndefined());
  });
});
