/** The command line of Docker 29 and Compose 5, on an old engine and on the containerd image store. */
import { join } from "node:path";

import { beforeAll, describe, expect, test } from "vitest";

import { useOwnLab } from "../../e2e/cluster/labs.js";
import { type CommandLine, commandLine } from "../../setup/command-line.js";
import { condaObstacle, DOCKER_29, provideConda } from "../../setup/conda.mjs";
import { describeIf, describeWithLab } from "../../setup/requirements.js";

const COMPOSE_FILE = `
services:
  app:
    image: skep/busybox:1
    pull_policy: never
    command: sleep 1000
    stop_signal: SIGKILL
    networks: { own: { aliases: [other] } }
networks:
  own: { driver: overlay, attachable: true }
`;

describeIf("Docker 29", condaObstacle(DOCKER_29), () => {
  describe.each([
    { engine: "installed", imageStore: "classic" },
    { engine: "newest", imageStore: "containerd" },
  ] as const)("with the engine $engine and the image store $imageStore", (settings) => {
    describeWithLab("on one host", () => {
      const cluster = useOwnLab({ hosts: 1, managers: 1, ...settings });
      let docker: CommandLine;
      let compose: CommandLine;

      beforeAll(async () => {
        const programs = join(await provideConda(DOCKER_29), "bin");
        const env = {
          ...process.env,
          DOCKER_HOST: `unix://${cluster.lab.host("host1").skepSocket}`,
        };
        docker = commandLine([join(programs, "docker")], env);
        compose = commandLine(
          [join(programs, "docker-compose"), "--project-name=app", "--file=-"],
          env,
        );
      });

      test("a service has a limit of swap", async () => {
        const status = await docker.output(["info", "--format={{.DriverStatus}}"]);
        expect(status.includes("io.containerd.snapshotter")).toBe(
          settings.imageStore === "containerd",
        );
        const flags = [
          "--name=web",
          "--detach",
          "--no-resolve-image",
          "--limit-memory=64M",
          "--memory-swap=32M",
        ];
        await docker.output(["service", "create", ...flags, "skep/busybox:1", "sleep", "1000"]);
        await cluster.converged();
        const shown = await docker.output([
          "inspect",
          "--format={{.HostConfig.MemorySwap}}",
          "web.1",
        ]);
        expect(Number(shown)).toBe(96 * 2 ** 20);
      });

      test("system df counts what the engine has", async () => {
        const rows = await docker.output([
          "system",
          "df",
          "--format={{.Type}} {{.TotalCount}} {{.Active}}",
        ]);
        expect(rows).toContain("Images 1 1\nContainers 1 1\n");
        expect(await docker.output(["system", "df", "--verbose"])).toContain("skep/busybox");
      });

      test("events have those of containers and of the cluster", async () => {
        const range = ["--since=1", `--until=${Math.ceil(Date.now() / 1000)}`];
        const events = await docker.output(["events", ...range, "--format={{.Type}} {{.Action}}"]);
        expect(events.split("\n")).toEqual(
          expect.arrayContaining(["container start", "service create"]),
        );
      });

      test("compose leaves a project alone that is up, and removes its network", async () => {
        const ofProject = "--filter=label=com.docker.compose.project=app";
        const containers = () => docker.output(["ps", "--quiet", ofProject]);
        expect(await compose.run(["up", "--detach"], COMPOSE_FILE)).toMatchObject({ code: 0 });
        const first = await containers();
        expect(first).toMatch(/^\w+$/);
        await compose.run(["up", "--detach"], COMPOSE_FILE);
        expect(await containers()).toBe(first);
        expect(await compose.run(["down"], COMPOSE_FILE)).toMatchObject({ code: 0 });
        expect(await docker.output(["network", "ls", "--format={{.Name}}"])).not.toContain(
          "app_own",
        );
      });
    });
  });
});
