// `skep run` on another host than the manager's, with `docker compose run` as its judge.
import { join } from "node:path";
import { setTimeout } from "node:timers/promises";

import { afterAll, beforeAll, expect, test } from "vitest";

import { SKEP } from "../../../deploy/lab/built-programs.js";
import { ONE_OFF_LEASE } from "../../../shared/model/lease.js";
import { useOwnLab } from "../../e2e/cluster/labs.js";
import { eventuallyPasses } from "../../e2e/eventually.js";
import { Terminal } from "../../e2e/terminal.js";
import { ProjectFolder } from "../../project-folder.js";
import { type CommandLine, commandLine, type CommandResult } from "../../setup/command-line.js";
import { condaObstacle, DOCKER_29, provideConda } from "../../setup/conda.mjs";
import { describeIf, describeWithLab } from "../../setup/requirements.js";

const FILES = {
  "compose.yaml": `
services:
  web:
    image: skep/busybox:1
    pull_policy: never
    command: sh -c 'echo page >/data/index.html; echo serving; exec httpd -f -h /data'
    stop_signal: SIGKILL
    environment: { A: file, B: file }
    volumes: ["data:/data"]
    deploy: { placement: { constraints: [node.hostname==host2] } }
  cli:
    build: .
    profiles: [tools]
    depends_on: [web]
    command: default
    secrets: [token]
    volumes: ["data:/data", "./tool.sh:/tool.sh:ro"]
volumes: { data: {} }
secrets: { token: { file: token } }
`,
  Dockerfile: 'FROM skep/busybox:1\nENTRYPOINT ["sh", "/tool.sh"]\n',
  "tool.sh": 'echo "$@"; cat /data/index.html /run/secrets/token',
  token: "sesame\n",
};
const WAIT = ["sh", "-c", "echo started; exec sleep 600"];

describeIf("Compose", condaObstacle(DOCKER_29), () => {
  describeWithLab("one-off tasks", () => {
    const cluster = useOwnLab({ hosts: 2, managers: 1 });
    let folder: ProjectFolder;
    let program: [string, ...string[]];
    let compose: string;
    let skep: CommandLine;
    const shell = (tool: string, script: string): Promise<CommandResult> =>
      commandLine(["env", "-C", folder.path, "sh", "-c"], {
        ...process.env,
        DOCKER_HOST: `unix://${cluster.lab.host("host1").dockerSocket}`,
        TOOL: tool,
      }).run([script]);
    const withSkep = (script: string): Promise<CommandResult> => shell(program.join(" "), script);
    const nothingIsLeft = (): Promise<void> =>
      eventuallyPasses(async () => {
        expect(await skep.output(["service", "ls", "--format={{.Name}}"])).toBe("myshop_web");
        expect(
          await cluster.engineOn("host2").output(["ps", "-aq", "--filter=label=skep.one-off"]),
        ).toBe("");
      });

    beforeAll(async () => {
      folder = new ProjectFolder(FILES);
      program = [process.execPath, SKEP, `--host=unix://${cluster.lab.host("host1").skepSocket}`];
      skep = commandLine(["env", "-C", folder.path, ...program], process.env);
      compose = `${join(await provideConda(DOCKER_29), "bin", "docker-compose")} --progress=quiet -p judge`;
      await cluster.relaxFailureDetection();
      expect(await withSkep("$TOOL deploy")).toMatchObject({ code: 0 });
      const setUp =
        "docker build -t judge-cli . && $TOOL up -d && head -c 20000000 /dev/urandom >../random";
      expect(await shell(compose, setUp)).toMatchObject({ code: 0 });
    });
    afterAll(async () => {
      await shell(compose, "$TOOL down --volumes");
      folder[Symbol.dispose]();
    });

    test.each([
      ["$TOOL run --rm web sh -c 'echo out; echo err >&2; exit 5'", 5],
      ["$TOOL run --rm web wget -qO- http://web", 0],
      [
        "C=own $TOOL run --rm -e 'B={{x}}' -e C -u 7:8 -w /data web sh -c 'echo $A $B $C; id -u; ls'",
        0,
      ],
      ["$TOOL run --rm --no-deps --entrypoint 'echo \"a  b\"' web", 0],
      ["$TOOL run --rm -T web cat <../random | cmp - ../random", 0],
      ["$TOOL run --rm -T web sh -c 'head -c 9 | wc -c' <../random", 0],
      ["echo unread | $TOOL run --rm --interactive=false web wc -c", 0],
      ["$TOOL run --rm cli 2>/dev/null", 0],
      ["$TOOL run --rm --entrypoint '' cli echo -n plain 2>/dev/null", 0],
      ["echo piped | $TOOL exec -T web cat", 0],
      ["$TOOL cp token web:/t && $TOOL cp web:/t ../back && cat ../back && rm ../back", 0],
      ["$TOOL logs --no-log-prefix --tail 1 --index 1 web", 0],
    ])("%s", async (script, code) => {
      const expected = await shell(compose, script);
      expect(expected).toMatchObject({ code });
      const { stderr, ...result } = await withSkep(script);
      expect({ ...result, stderr: stderr.replace(/^Waiting for .*\n/gm, "") }).toEqual({
        ...expected,
        // Compose adds an empty line after a failure.
        stderr: expected.stderr.replace(/\n\n$/, "\n"),
      });
    });

    test.each(["/dev/null", "../random"])(
      "a slow reader gets all output, with the input %s",
      async (input) => {
        const script = `$TOOL run -q web head -c 900000 /dev/zero <${input} | (head -c 1 >/dev/null; sleep 5; wc -c)`;
        expect(await withSkep(script)).toEqual({ code: 0, stdout: "899999\n", stderr: "" });
      },
    );

    test("a volume that it creates belongs to the service", async () => {
      await skep.output(["run", "-p", "fresh", "web", "true"]);
      expect(await cluster.engineOn("host2").output(["volume", "inspect", "fresh_data"])).toContain(
        '"skep.slot": "fresh_web.1"',
      );
      await skep.output(["stack", "rm", "fresh"]);
    });

    test("a command that cannot start fails with the reason", async () => {
      expect(await skep.run(["run", "web", "no-such-program"])).toMatchObject({
        code: 125,
        stderr: expect.stringContaining("executable file not found"),
      });
    });

    test("a terminal has its size, Ctrl-C and the exit status", async () => {
      await using terminal = await Terminal.open([...program, "run", "-p", "myshop", "web", "sh"]);
      await terminal.waitFor(/\/ #$/);
      await terminal.press("sh -c 'while sleep 0.1; do stty size; done'", "Enter");
      await terminal.waitFor(/^24 80$/m);
      await terminal.resize(100, 30);
      await terminal.waitFor(/^30 100$/m);
      await terminal.press("C-c");
      await terminal.waitFor(/\/ #$/);
      await terminal.press("exit 7", "Enter");
      await terminal.waitFor(/exit status 7/);
    });

    test("Ctrl-C reaches a command without a terminal, and ends one that goes on", async () => {
      const running = skep.start([
        "run",
        "web",
        "sh",
        "-c",
        "trap 'echo caught' INT; echo started; while :; do sleep 1 & wait; done",
      ]);
      await running.waitForOutput(/started/);
      running.kill("SIGINT");
      expect(await running.finished).toMatchObject({ code: 130, stdout: "started\ncaught\n" });
      await nothingIsLeft();
    });

    test(
      "the task of a killed client is removed, while that of a live one stays",
      { timeout: 5 * ONE_OFF_LEASE.durationMs },
      async () => {
        const live = skep.start(["run", "web", "sh", "-c", "echo started; cat"]);
        await live.waitForOutput(/started/);
        const killed = skep.start(["run", "--name=killed", "web", ...WAIT]);
        await killed.waitForOutput(/started/);
        killed.kill("SIGKILL");
        await setTimeout(ONE_OFF_LEASE.durationMs);
        await eventuallyPasses(async () => {
          expect(await cluster.docker(["service", "ls"])).not.toContain("killed");
        });
        live.send("still there");
        live.endInput();
        expect(await live.finished).toMatchObject({ code: 0, stdout: "started\nstill there" });
        await nothingIsLeft();
      },
    );

    test("the loss of its host is a failure", async () => {
      const running = skep.start(["run", "web", ...WAIT]);
      await running.waitForOutput(/started/);
      await cluster.detectLostHosts();
      await cluster.lab.cut("host2");
      expect(await running.finished).toMatchObject({
        code: 125,
        stderr: expect.stringContaining("host2"),
      });
      await cluster.relaxFailureDetection();
      await cluster.lab.mend("host2");
      await nothingIsLeft();
    });
  });
});
