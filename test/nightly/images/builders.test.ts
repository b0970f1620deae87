/** Every builder gives the same files, and other tools can read the result. */
import { mkdirSync, writeFileSync } from "node:fs";
import { request } from "node:http";
import { machine } from "node:os";
import { dirname, join } from "node:path";

import { beforeAll, expect, test } from "vitest";

import { provideDebianPackages } from "../../../deploy/provision/debian-packages.mjs";
import { LoopbackRegistry, relayTo } from "../../../shared/images/loopback-registry.js";
import { useOwnLab } from "../../e2e/cluster/labs.js";
import { developerOn, provideBuildx } from "../../e2e/developer.js";
import { IGNORE_CASES } from "../../samples/ignore-rules.js";
import { askRegistry } from "../../samples/images.js";
import { type CommandLine, commandLine } from "../../setup/command-line.js";
import { BUILDX, condaObstacle } from "../../setup/conda.mjs";
import { describeIf, describeWithLab } from "../../setup/requirements.js";

const RULES = IGNORE_CASES.map(([rules]) => rules).join("\n");
const SERVICES = {
  app: {
    build: {
      context: "app",
      dockerfile: "../app.dockerfile",
      additional_contexts: { lib: "service:lib" },
    },
    scale: 0,
  },
  base: { build: "base", image: "localhost/base", scale: 0 },
  lib: { build: "base", profiles: ["build"] },
};

describeIf("with buildx", condaObstacle(BUILDX), () => {
  describeWithLab("builders", () => {
    // host2 has the newest engine, with the containerd image store.
    const cluster = useOwnLab({ hosts: 2, managers: 1, engine: "mixed", imageStore: "mixed" });
    const folder = join(cluster.dir, "shop");
    let withBuildx: NodeJS.ProcessEnv;

    function write(name: string, content: string | Buffer): void {
      mkdirSync(dirname(join(folder, name)), { recursive: true });
      writeFileSync(join(folder, name), content);
    }

    beforeAll(async () => {
      withBuildx = await provideBuildx(cluster.dir);
      write("compose.yaml", JSON.stringify({ services: SERVICES }));
      write("base/Dockerfile", "FROM skep/busybox:1\nCOPY version /\n");
      write(
        "app.dockerfile",
        "FROM localhost/base\nCOPY --from=lib /version /of-lib\nCOPY . /app\n",
      );
      write("app.dockerfile.dockerignore", Buffer.from(`\ufeff${RULES}`, "utf16le"));
      write("app/.dockerignore", "api\n");
      for (const path of IGNORE_CASES.flatMap(([, ...paths]) => paths)) write(`app/${path}`, "");
    });

    test.each([
      ["buildx", "host2"],
      ["the classic builder", "host1"],
      ["the classic builder", "host2"],
      ["--build-on", "host1"],
      ["--build-on", "host2"],
    ])("%s of %s builds on the new bases, and follows the rules", async (builder, engine) => {
      const version = `${builder} ${engine}`;
      write("base/version", `${version}\n`);
      const env = builder === "buildx" ? withBuildx : { DOCKER_BUILDKIT: "0" };
      const developer = developerOn(cluster.lab, { engine, env });
      const flags = builder === "--build-on" ? [builder, engine] : [];
      const deploy = ["deploy", "-c", join(folder, "compose.yaml"), ...flags];
      const { code, stdout, stderr } = await developer.run(deploy);
      expect(code, stderr).toBe(0);
      expect(stdout.match(/(?<=^Building ).*(?= for)/gm)).toEqual(["base, lib", "app"]);
      expect(stderr).toContain("the build of app copies api/.env");
      const script = "cat /version /of-lib; find /app -type f | cut -c6-";
      const run = ["run", "--rm", "skep.internal/shop/app", "sh", "-c", script];
      const [base, lib, ...files] = (await cluster.engineOn(engine).output(run)).split("\n");
      expect([base, lib]).toEqual([version, version]);
      expect(files.sort()).toEqual([".dockerignore", ...IGNORE_CASES.map((one) => one[2])].sort());
      expect(await developer.output(deploy)).toContain("nothing has changed");
    });

    test("an image with attestations runs on all hosts, and skopeo copies it both ways", async () => {
      const { dockerSocket } = cluster.lab.host("host2");
      const docker = commandLine(["docker", "-H", `unix://${dockerSocket}`], {
        ...process.env,
        ...withBuildx,
      });
      const skep = cluster.skepOn("host1");
      write("base/version", "plain");
      await docker.output(["build", "--tag", "plain:1", join(folder, "base")]);
      await skep.output(["image", "push", "--from", "host2", "plain:1"]);
      await docker.output(["rmi", "plain:1"]);
      const job = ["--mode", "global-job", "skep.internal/plain:1", "grep", "plain", "/version"];
      await skep.output(["service", "create", ...job]);

      const { skepSocket: socketPath } = cluster.lab.host("host1");
      using registry = await LoopbackRegistry.open(
        relayTo((options) => request({ ...options, socketPath })),
      );
      const skopeo = await skopeoFor(registry, cluster.dir);
      const [image, copy] = [`docker://${registry.host}/plain`, join(cluster.dir, "copy")];
      await skopeo.output(["copy", "--all", `${image}:1`, `dir:${copy}`]);
      await skopeo.output(["copy", "--all", "--preserve-digests", `dir:${copy}`, `${image}:2`]);
      const index = await skopeo.output(["inspect", "--raw", `${image}:1`]);
      expect(index).toContain("attestation-manifest");
      expect(await skopeo.output(["inspect", "--raw", `${image}:2`])).toBe(index);
      expect(JSON.parse(await skopeo.output(["inspect", `${image}:2`]))).toMatchObject({
        Os: "linux",
        RepoTags: ["1", "2"],
      });
      expect((await skopeo.run(["inspect", `${image}:3`])).stderr).toContain("manifest unknown");
      for (const { digest } of (JSON.parse(index) as { manifests: { digest: string }[] }).manifests)
        expect((await askRegistry(socketPath, `GET /v2/plain/referrers/${digest}`)).status).toBe(
          200,
        );
    });
  });
});

async function skopeoFor(
  { headers, host }: LoopbackRegistry,
  folder: string,
): Promise<CommandLine> {
  const root = await provideDebianPackages({
    name: "skopeo",
    packages: ["skopeo"],
    dependencies: "included",
  });
  const login = Buffer.from(Object.values(headers).join(), "base64url").toString();
  const { password, username } = JSON.parse(login) as Record<string, string>;
  const [logins, settings] = [join(folder, "auth.json"), join(folder, "registries.conf")];
  writeFileSync(
    logins,
    JSON.stringify({ auths: { [host]: { auth: btoa(`${username}:${password}`) } } }),
  );
  writeFileSync(settings, `[[registry]]\nlocation = "${host}"\ninsecure = true\n`);
  return commandLine(
    [join(root, "usr/bin/skopeo"), "--insecure-policy", "--registries-conf", settings],
    {
      LD_LIBRARY_PATH: join(root, `usr/lib/${machine()}-linux-gnu`),
      REGISTRY_AUTH_FILE: logins,
    },
  );
}
