import { chmodSync, mkdirSync, readFileSync, utimesSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";

import { expect, test } from "vitest";

import { temporaryFolder } from "../../../test/test-host.js";
import { BadValueError } from "../../errors.js";
import { loadProject } from "../project.js";
import { buildSteps } from "./build-steps.js";
import { planBuilds } from "./plan-builds.js";
import { mayKeepImage, sourcesDigest } from "./reuse.js";

async function plan(files: Record<string, string | Buffer>, only?: string[]) {
  const folder = await temporaryFolder();
  for (const [name, text] of Object.entries({ ".env": "", Dockerfile: "", ...files })) {
    mkdirSync(dirname(join(folder, name)), { recursive: true });
    writeFileSync(join(folder, name), text);
  }
  const readText = (path: string): string => {
    try {
      return readFileSync(path, "utf8");
    } catch (cause) {
      throw new BadValueError("missing", { cause });
    }
  };
  const source = { files: [join(folder, "compose.yaml")], stackName: "shop", env: { SET: "1" } };
  const reading = { dialect: "compose", interpolation: "replace-variables" } as const;
  return { folder, ...planBuilds(loadProject({ ...source, ...reading, readText }, []), only) };
}

test("services that share an image get one build", async () => {
  const { builds, project } = await plan({
    "compose.yaml": `services:
      web: { build: { args: [SET, UNSET, A=b] }, image: "me/app:1" }
      worker: { image: "me/app:1" }
      my_job: { build: . }
      db: { image: postgres }`,
  });
  expect(builds.map(({ name }) => name)).toEqual(["shop/my-job:latest", "me/app:1"]);
  expect(builds.find(({ service }) => service === "web")?.request.args).toEqual({
    SET: "1",
    A: "b",
  });
  expect(project.model.services?.get("worker")?.image).toBe("skep.internal/me/app:1");
  expect(project.model.services?.get("db")?.image).toBe("postgres");
});

test("an included project builds its own folder", async () => {
  const { builds, folder } = await plan({
    "compose.yaml": "include: [api/compose.yaml]",
    "api/compose.yaml": "services: { api: { build: { additional_contexts: { lib: lib } } } }",
    "api/Dockerfile": "",
  });
  expect(builds[0]?.request).toMatchObject({
    context: join(folder, "api"),
    buildKitFlags: [{ flag: `--build-context=lib=${folder}/api/lib` }],
  });
});

test.each([
  ["a: { build: { additional_contexts: [b=service:b] } }, b: { image: x }", "service:b names no"],
  ["a: { build: nowhere }", "nowhere does not exist"],
  ["a: { build: { secrets: [token] } }", "the secret token needs a file"],
  ["a: { build: ., image: x }, b: { build: { target: t }, image: x }", "builds another image"],
])("%s is refused", async (services, message) => {
  await expect(plan({ "compose.yaml": `services: { ${services} }` })).rejects.toThrow(message);
});

test("a service can name a built image as Compose does", async () => {
  const { project } = await plan({
    "compose.yaml": "services: { web: { build: . }, worker: { image: shop-web } }",
  });
  expect(project.model.services?.get("worker")?.image).toBe("skep.internal/shop/web:latest");
});

test("an invalid name is refused before the build", async () => {
  const files = { "compose.yaml": 'services: { web: { build: ., image: "app:" } }' };
  await expect(plan(files)).rejects.toThrow('the image "app:": invalid reference format');
});

async function stepsOf(services: object, files: Parameters<typeof plan>[0], only?: string[]) {
  const { builds } = await plan({ "compose.yaml": JSON.stringify({ services }), ...files }, only);
  return buildSteps(builds, { ofNodes: ["linux/amd64"], ofBuilder: "linux/arm64" });
}

const BASE = { build: { tags: ["other:2"] }, image: "me/base" };
const BUILT = "skep.internal/me/base:latest";

test.each([
  ["FROM me/base", {}, `FROM ${BUILT}`],
  ["FROM docker.io/me/base:latest AS a", {}, `FROM ${BUILT} AS a`],
  ["FROM other:2\nCOPY --from=me/base / /", {}, `FROM ${BUILT}\nCOPY --from=${BUILT} / /`],
  ["ARG B=x\nFROM $B", { args: { B: "me/base" } }, `ARG B=x\nFROM ${BUILT}`],
  ["FROM lib", { additional_contexts: { lib: "service:base" } }, `FROM ${BUILT}`],
  ["FROM lib", { additional_contexts: { lib: "docker-image://me/base" } }, `FROM ${BUILT}`],
])("%j with %j gets the image that has just been built", async (text, build, dockerfile) => {
  const services = { app: { build: { dockerfile: "app", ...build } }, base: BASE };
  expect(await stepsOf(services, { app: text })).toMatchObject([
    { name: "me/base:latest", isPushed: true },
    { request: { files: { dockerfile, isAsOnDisk: false }, buildKitFlags: [] } },
  ]);
});

test("depends_on orders builds, unless the images need another order", async () => {
  const services = {
    a: { build: ".", depends_on: ["b"] },
    b: { image: "x", depends_on: ["c"] },
    c: { build: { dockerfile: "c" } },
  };
  const order = async (c: string): Promise<string[]> =>
    (await stepsOf(services, { c })).map(({ build }) => build.service);
  expect(await order("FROM x")).toEqual(["c", "a"]);
  expect(await order("FROM shop-a")).toEqual(["a", "c"]);
});

test("a base that is not deployed is built for its user's platform, and is not pushed", async () => {
  const services = {
    app: { build: { dockerfile: "app", pull: true }, platform: "linux/riscv64" },
    base: { ...BASE, profiles: ["build"] },
    broken: { build: "nowhere", profiles: ["other"] },
    unwanted: { build: "." },
  };
  const app = "FROM --platform=$BUILDPLATFORM me/base\nFROM me/base\nCOPY --from=0 / /";
  expect(await stepsOf(services, { app }, ["app"])).toMatchObject([
    { name: "me/base:latest-linux-riscv64", isPushed: false },
    { name: "me/base:latest-linux-arm64", isPushed: false },
    {
      isPushed: true,
      request: { pull: false },
      warnings: [expect.stringContaining("pull is ignored")],
    },
  ]);
});

test("a remote context gets the other image as a named context", async () => {
  const build = { context: "https://git.test/a.git", additional_contexts: { lib: "service:base" } };
  const [, app] = await stepsOf({ app: { build }, base: BASE }, {});
  expect(app?.request.buildKitFlags).toMatchObject([
    { flag: `--build-context=lib=docker-image://${BUILT}` },
  ]);
});

test("a cycle is refused, but a build may extend the image whose name it takes", async () => {
  const services = { a: { build: { target: "a" } }, b: { build: { target: "b" } } };
  const from = (base: string) =>
    stepsOf(services, { Dockerfile: `FROM ${base} AS a\nFROM shop-a AS b` });
  await expect(from("shop-b")).rejects.toThrow("each other's images: a -> b -> a");
  expect(await from("shop-a")).toHaveLength(2);
});

test.each([
  ["COPY . .", {}, [".env", "api/.env.local"]],
  ["COPY api/ .env /c/", {}, ["api/.env.local"]],
  ["COPY --from=x . .", {}, []],
  ["COPY . .", { ".dockerignore": ".env*" }, ["api/.env.local"]],
  ["COPY . .", { ".dockerignore": ".env", "Dockerfile.dockerignore": "api" }, [".env"]],
  ["COPY . .", { ".dockerignore": Buffer.from("\ufeff.env\r\napi", "utf16le") }, []],
  ["COPY . .", { ".dockerignore": Buffer.from("# für\n**/.env*", "latin1") }, []],
])("%s warns of the files of variables that it includes (%#)", async (copy, rules, paths) => {
  const files = { Dockerfile: `FROM x\n${copy}`, "api/.env.local": "", ".env.example": "" };
  const [step] = await stepsOf({ web: { build: "." } }, { ...files, ...rules });
  expect(step?.warnings.flatMap((warning) => /copies (\S+):/.exec(warning)?.[1] ?? [])).toEqual(
    paths,
  );
});

test.each([
  ["COPY . .", "*.pem\n.git", "other", [".git, key.pem"]],
  ["COPY . .", "*.pem\n.git", ".git/*", ["key.pem"]],
  ["COPY *.pem .", "*.pem\n.git", "", ["key.pem"]],
  ["COPY . .", "*.pem", "key.pem", []],
  ["COPY key.pem .", "*.pem", "", []],
  ["COPY . .", "[", "", []],
])("%s warns if %j is replaced by %j beside the Dockerfile: %j", async (copy, all, own, paths) => {
  const files = { Dockerfile: `FROM x\n${copy}`, "key.pem": "", ".git/a": "", ".git/b": "" };
  const rules = { ".dockerignore": all, "Dockerfile.dockerignore": own };
  const [step] = await stepsOf({ web: { build: "." } }, { ...files, ...rules });
  expect(step?.warnings.flatMap((one) => /excludes \((.*)\)/.exec(one)?.[1] ?? [])).toEqual(paths);
});

test("the sources of a reused image are what a checkout has, and the build's settings", async () => {
  const project = (build: string) => ({
    "compose.yaml": `services: { db: { build: { x-reuse: true, ${build} } } }`,
  });
  const digestOf = async (
    files: Record<string, string>,
    mode = 0o644,
    ofNodes = ["linux/amd64"],
  ) => {
    const usual = { ...project(""), ".dockerignore": "compose.yaml\nnotes", start: "1" };
    const { builds, folder } = await plan({ ...usual, ...files });
    chmodSync(join(folder, "start"), mode);
    utimesSync(join(folder, "start"), mode, mode);
    return sourcesDigest(buildSteps(builds, { ofNodes, ofBuilder: "linux/amd64" }));
  };
  const first = await digestOf({});
  expect(await digestOf({ notes: "ignored" }, 0o664)).toBe(first);
  expect([
    await digestOf({ start: "2" }),
    await digestOf({ Dockerfile: "FROM debian" }),
    await digestOf(project("args: [A=1]")),
    await digestOf({}, 0o755),
    await digestOf({}, 0o644, ["linux/amd64", "linux/arm64"]),
  ]).not.toContain(first);
  for (const build of ["context: https://example.test/db.git", "additional_contexts: { a: b }"])
    await expect(digestOf(project(build))).rejects.toThrow("not all in one local directory");
});

test.each([
  ["", true],
  ["pull: true", false],
  ["no_cache: true", false],
])("x-reuse with %j keeps the image: %s", async (key, isReusable) => {
  const file = `services: { db: { build: { x-reuse: true, ${key} } } }`;
  const { builds } = await plan({ "compose.yaml": file });
  expect(builds.map(mayKeepImage)).toEqual([isReusable]);
});
