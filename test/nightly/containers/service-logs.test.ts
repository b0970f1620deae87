/** Logs of containers through the official docker CLI and through skep. */
import { expect, test } from "vitest";

import { containersOf } from "../../e2e/cluster-containers.js";
import { eventuallyPasses, WAIT_TIMEOUT_MS } from "../../e2e/eventually.js";
import { sharedSkepd } from "../../e2e/shared-skepd.js";
import { dockerCommand } from "../../setup/docker-command.js";
import { describeWithEngine } from "../../setup/requirements.js";

const CREATE = ["service", "create", "--detach", "--no-resolve-image"];
const IMAGE = "skep/busybox:1";
/** `wait` ends at once when the signal arrives. */
const GREET = `trap "echo bye; exit" TERM; echo hello; while :; do sleep 1000 & wait; done`;

describeWithEngine("logs of containers", (engineSocket) => {
  const shared = sharedSkepd({ engine: "docker", engineSocket, hostname: "host-a" });

  test("of tasks that have ended are shown as docker shows them", async () => {
    const skepd = shared();
    const once = [...CREATE, "--restart-condition", "none", "--name"];
    const write = `trap "echo problem >&2; exit 3" USR1; echo one; echo two; while :; do sleep 1000 & wait; done`;
    await skepd.skep.output([...once, "batch", IMAGE, "sh", "-c", write]);
    // The engine reads the two streams independently: it must have stored the first lines.
    await eventuallyPasses(async () => {
      expect(await skepd.skep.output(["service", "logs", "--raw", "batch"])).toBe("one\ntwo");
    });
    const [batch] = await containersOf(engineSocket, await skepd.clusterId());
    await dockerCommand(engineSocket)!.output(["kill", "--signal", "USR1", batch!.id]);
    await skepd.skep.output([...once, "terminal", "--tty", IMAGE, "echo", "shown"]);
    await eventuallyPasses(async () => {
      const states = ["service", "ps", "--format", "{{.CurrentState}}"];
      expect(await skepd.skep.output([...states, "batch"])).toMatch(/^Failed/);
      expect(await skepd.skep.output([...states, "terminal"])).toMatch(/^Complete/);
    });
    const logs = ["service", "logs"];
    const expected = { code: 0, stdout: "one\ntwo\n", stderr: "problem\n" };
    for (const cli of [skepd.docker, skepd.skep]) {
      expect(await cli.run([...logs, "--raw", "batch"])).toEqual(expected);
      expect(await cli.output([...logs, "batch"])).toMatch(
        /^batch\.1\.\w{12}@host-a {4}\| one\nbatch\.1\.\w{12}@host-a {4}\| two$/,
      );
      expect(await cli.output([...logs, "--raw", "terminal"])).toBe("shown");
      const timed = await cli.output([...logs, "--raw", "--timestamps", "batch"]);
      const [, second = ""] = timed.split("\n").map((line) => line.split(" ")[0]);
      const since = [...logs, "--raw", "--since", second, "batch"];
      expect((await cli.run(since)).stdout).toMatch(/two\n$/);
      expect((await cli.run([...logs, "--raw", "--tail", "2", "batch"])).stdout).toBe("two\n");
    }
  });

  test("are followed while tasks are replaced, until the service is removed", async () => {
    const skepd = shared();
    const create = [
      ...CREATE,
      "--replicas",
      "2",
      "--name",
      "web",
      `--stop-grace-period=${WAIT_TIMEOUT_MS}ms`,
    ];
    await skepd.skep.output([...create, IMAGE, "sh", "-c", GREET]);
    const followers = [skepd.docker, skepd.skep].map((cli) =>
      cli.start(["service", "logs", "--follow", "--raw", "web"]),
    );
    const receive = (words: RegExp): Promise<unknown> =>
      Promise.all(followers.map((follower) => follower.waitForOutput(words)));
    await receive(/(hello\n){2}/);
    await skepd.skep.output(["service", "update", "--detach", "--force", "web"]);
    await receive(/(hello[^]*){4}/);
    await skepd.skep.output(["service", "rm", "web"]);
    for (const { finished } of followers) {
      const { code, stdout } = await finished;
      const words = stdout.trimEnd().split("\n").sort();
      const expected = [...Array<string>(4).fill("bye"), ...Array<string>(4).fill("hello")];
      expect([code, words]).toEqual([0, expected]);
    }
  });
});
