/** `skep deploy` and `skep image` with both image stores and both builders. Each test goes on from the one before. */
import { execFileSync } from "node:child_process";
import { randomBytes } from "node:crypto";
import { mkdirSync, statSync, writeFileSync } from "node:fs";
import { readdir } from "node:fs/promises";
import { join } from "node:path";

import { beforeAll, expect, test } from "vitest";

import { useOwnLab } from "../../e2e/cluster/labs.js";
import { developerOn, provideBuildx } from "../../e2e/developer.js";
import { eventuallyPasses } from "../../e2e/eventually.js";
import type { CommandLine, CommandResult } from "../../setup/command-line.js";
import { BUILDX, condaObstacle } from "../../setup/conda.mjs";
import { describeIf, describeWithLab } from "../../setup/requirements.js";

/** The first is the manager. The second has the containerd image store. */
const HOSTS = ["host1", "host2"];
const DOCKERFILE = `FROM skep/busybox:1 AS site
ARG WORD=none
RUN echo $WORD > /word
COPY . /site
CMD ["httpd", "-f", "-h", "/site"]
FROM skep/busybox:1
`;

describeIf("with buildx", condaObstacle(BUILDX), () => {
  describeWithLab("skep deploy", () => {
    const cluster = useOwnLab({ hosts: 2, managers: 1, engine: "mixed", imageStore: "mixed" });
    const folder = join(cluster.dir, "site");
    const write = (name: string, text: string): void => writeFileSync(join(folder, name), text);
    const git = (line: string): string =>
      execFileSync(
        "git",
        ["-c", "user.name=a", "-c", "user.email=a@example.com", ...line.split(" ")],
        { cwd: folder, encoding: "utf8" },
      ).trim();
    const on = (engine: string, env = {}): CommandLine => developerOn(cluster.lab, { engine, env });
    const skep = (...args: string[]): Promise<string> => cluster.skepOn("host1").output(args);
    const inspect = (field: string): Promise<string> =>
      skep("service", "inspect", "--format", `{{${field}}}`, "site_web");
    let withBuildx: NodeJS.ProcessEnv;

    function writeProject(build: object = {}, more: object = {}): void {
      const web = {
        build: { context: ".", target: "site", args: { WORD: "honey" }, ...build },
        ports: ["8080:80"],
        stop_signal: "SIGKILL",
        deploy: { mode: "global", update_config: { parallelism: 0, monitor: "1s" } },
      };
      write("compose.yaml", JSON.stringify({ services: { web }, ...more }));
    }

    function tryDeploy(developer: CommandLine, ...flags: string[]): Promise<CommandResult> {
      return developer.run(["deploy", "-c", join(folder, "compose.yaml"), ...flags]);
    }

    async function deploy(developer: CommandLine, ...flags: string[]): Promise<string> {
      const { code, stderr, stdout } = await tryDeploy(developer, ...flags);
      expect(code, stdout + stderr).toBe(0);
      return stdout;
    }

    async function expectOnAll(script: string, output: string): Promise<void> {
      for (const host of HOSTS) {
        const engine = cluster.engineOn(host);
        const id = await engine.output(["ps", "--quiet", "--filter", "name=site_web"]);
        expect(await engine.output(["exec", id, "sh", "-c", script]), host).toBe(output);
      }
    }

    beforeAll(async () => {
      withBuildx = await provideBuildx(cluster.dir);
      mkdirSync(folder);
      writeProject();
      write("Dockerfile", DOCKERFILE);
      write(".dockerignore", ".git\ncompose.yaml\n*.txt\n!page.txt\n");
      write("page.txt", "one");
      write("notes.txt", "private");
      for (const line of ["init --quiet", "add .", "commit --quiet -m one"]) git(line);
    });

    test("--plan builds nothing", async () => {
      expect(await deploy(on("host1"), "--plan")).toMatch(
        /^A plan builds nothing.*create service site_web/s,
      );
      expect(await skep("image", "ls", "--format", "{{.Name}}")).toBe("");
    });

    test("builds, ships, and says where the site answers", async () => {
      const { code, stderr, stdout: output } = await tryDeploy(on("host1"));
      expect(code, output + stderr).toBe(0);
      expect(stderr).not.toContain("DOCKER_BUILDKIT");
      expect(output).toMatch(
        /^Building web for linux\S+\nPushing \S+\nPlan:\n.*create service site_web/s,
      );
      expect(output).toMatch(
        /Stack site can.*\nsite_web is published on [\d.]+:8080, [\d.]+:8080 \(tcp\)\n$/s,
      );
      await expectOnAll("cat /word /site/*.txt", "honey\none");
      expect(await inspect(".Spec.TaskTemplate.ContainerSpec.Image")).toMatch(
        /^skep.internal\/site\/web:latest@sha256:/,
      );
      expect(await inspect(".Spec.TaskTemplate.ContainerSpec.Labels")).toContain(
        git("rev-parse HEAD"),
      );
      for (const host of HOSTS)
        expect(
          await cluster.engineOn(host).output(["images", "--format", "{{.Repository}}"]),
        ).not.toContain("127.0.0.1");
    });

    test("deploys nothing for a commit that changes no image", async () => {
      const before = await inspect(".Version.Index");
      write("notes.txt", "other");
      git("commit --quiet -am two");
      const output = await deploy(on("host1"));
      expect(output).toContain("nothing has changed");
      expect(output).toContain("The cluster already has skep.internal/site/web");
      expect(await inspect(".Version.Index")).toBe(before);
    });

    test("sends only the layer that has changed, and can roll back without the hosts' copies", async () => {
      write("page.txt", "two");
      expect((await deploy(on("host1"), "--build-log")).match(/: Pushed/g)).toHaveLength(1);
      await expectOnAll("cat /site/page.txt", "two");
      expect(await inspect(".Spec.TaskTemplate.ContainerSpec.Labels")).toContain(
        `${git("rev-parse HEAD")}-dirty`,
      );
      const first = (await inspect(".PreviousSpec.TaskTemplate.ContainerSpec.Image")).replace(
        "latest@sha256:",
        "sha256-",
      );
      for (const host of HOSTS) {
        await cluster.engineOn(host).output(["container", "prune", "--force"]);
        await cluster.engineOn(host).output(["rmi", first]);
      }
      await skep("service", "rollback", "site_web");
      await expectOnAll("cat /site/page.txt", "one");
    });

    test("builds on a worker for a machine without Docker", async () => {
      const developer = on("host1", { DOCKER_HOST: "unix:///none" });
      expect((await tryDeploy(developer)).stderr).toContain("--build-on NODE");
      write("page.txt", "remote");
      await deploy(developer, "--build-on", "host2");
      await expectOnAll(
        "cat /site/page.txt; echo; ls -A /site",
        "remote\n.dockerignore\nDockerfile\npage.txt",
      );
    });

    test.each(HOSTS)(
      "ships only what has changed from %s with another loopback",
      async (engine) => {
        const developer = developerOn(cluster.lab, { engine, network: "apart", env: withBuildx });
        write("page.txt", "together");
        await deploy(on(engine, withBuildx));
        write("page.txt", "apart");
        expect((await deploy(developer, "--build-log")).match(/^\w{12}: Pushed/gm)).toHaveLength(1);
        await expectOnAll("cat /site/page.txt", "apart");
        expect(await deploy(developer)).toMatch(/cluster already has .*nothing has changed/s);
      },
    );

    test("builds at the same time, with a name on each line, and ends all after a failure", async () => {
      const service = (step: string) => ({
        build: { dockerfile_inline: `FROM skep/busybox:1\nRUN ${step}\n` },
      });
      const services = { slow: service("sleep 600"), wrong: service("sleep 1; echo oh; false") };
      write("both.yaml", JSON.stringify({ name: "both", services }));
      const { code, stderr } = await on("host2", withBuildx).run([
        "deploy",
        "--build-log",
        "-c",
        join(folder, "both.yaml"),
      ]);
      expect(code).toBe(1);
      expect(stderr).toMatch(/^slow \| .*RUN sleep 600/m);
      expect(stderr).toMatch(/^wrong \| .* oh$/m);
      expect(stderr).toMatch(/the build of wrong for linux\/\w+ has failed.*\n$/);
    });

    test("a failed build changes nothing", async () => {
      write("Dockerfile", DOCKERFILE.replace("RUN echo", "RUN false && echo"));
      for (const flags of [[], ["--build-on", "host2"]])
        expect(await tryDeploy(on("host1"), ...flags)).toMatchObject({
          code: 1,
          stderr: expect.stringMatching(/the build of web for linux\/\w+ has failed/),
        });
      await expectOnAll("cat /site/page.txt", "apart");
    });

    test("buildx gets secrets, which the cluster does not", async () => {
      const run =
        "RUN --mount=type=secret,id=token --mount=type=secret,id=key cat /run/secrets/* | wc -c";
      write("Dockerfile", DOCKERFILE.replace("RUN echo $WORD", run));
      const secrets = { token: { environment: "TOKEN" }, key: { file: "notes.txt" } };
      writeProject({ secrets: ["token", "key"] }, { secrets });
      expect((await tryDeploy(on("host1", { TOKEN: "ab" }))).stderr).toContain(
        "services.web.build.secrets needs buildx",
      );
      const developer = on("host2", { ...withBuildx, TOKEN: "ab" });
      await deploy(developer);
      await expectOnAll("cat /word", "7");
      expect(await skep("secret", "ls", "--quiet")).toBe("");
      expect(await deploy(developer)).toContain("nothing has changed");
    });

    test("builds for several platforms", async () => {
      write("Dockerfile", 'FROM scratch AS site\nCOPY page.txt /\nCMD ["none"]\n');
      const service = { build: { platforms: ["linux/amd64", "linux/arm64"] }, scale: 0 };
      write("two.yaml", JSON.stringify({ name: "two", services: { both: service } }));
      await on("host2", withBuildx).output(["deploy", "-c", join(folder, "two.yaml")]);
      expect(
        await skep("image", "ls", "--format", "{{.Name}} {{.Platforms}} {{.Services}}"),
      ).toContain("skep.internal/two/both:latest linux/amd64, linux/arm64 two_both");
    });

    test("the plan names an image that only one host has, and its command ships it", async () => {
      await cluster.engineOn("host2").output(["tag", "skep/busybox:1", "localhost/own:1"]);
      const job = { image: "localhost/own:1", command: "true", deploy: { mode: "global-job" } };
      write("compose.yaml", JSON.stringify({ name: "own", services: { job } }));
      const { stderr } = await tryDeploy(on("host1"), "--plan");
      const [, command = ""] = /only on host2.*Ship it with: skep (.*)/.exec(stderr) ?? [];
      expect(await skep(...command.split(" "))).toMatch(
        /skep.internal\/localhost\/own:1@sha256:\w+$/,
      );
      await deploy(on("host1"));
    });

    test("docker pushes to the cluster, and runs a service of the image", async () => {
      const docker = cluster.dockerOn("host1");
      await docker.output(["tag", "skep/busybox:1", "skep.internal/tools:1"]);
      expect(await docker.output(["push", "skep.internal/tools:1"])).toContain(
        "1: digest: sha256:",
      );
      const job = ["--mode", "global-job", "--name", "tools", "--detach"];
      await docker.output(["service", "create", ...job, "skep.internal/tools:1", "true"]);
      await eventuallyPasses(async () => {
        const states = await skep("service", "ps", "--format", "{{.CurrentState}}", "tools");
        expect(states.match(/^Complete/gm)).toHaveLength(2);
      });
      expect(await skep("audit", "--format", "{{.Action}} {{.Object}}")).toMatch(/push .*tools:1/);
    });

    test("a push whose manager is killed ends with that cause, and can be repeated", async () => {
      writeProject();
      write("Dockerfile", DOCKERFILE);
      writeFileSync(join(folder, "large"), randomBytes(80_000_000));
      const deployment = tryDeploy(on("host2"));
      const images = join(cluster.lab.host("host1").skepData, "manager", "images");
      await eventuallyPasses(async () => {
        const uploads = (await readdir(images)).filter((name) => name.startsWith("upload-"));
        expect(uploads.map((name) => statSync(join(images, name)).size > 0)).toContain(true);
      });
      await cluster.lab.kill("host1", "skepd");
      expect(await deployment).toMatchObject({
        code: 1,
        stderr: expect.stringContaining("Cannot connect to skepd") as string,
      });
      await cluster.lab.start("host1", "skepd");
      await deploy(on("host2"));
      await expectOnAll("wc -c </site/large", "80000000");
    });
  });
});
