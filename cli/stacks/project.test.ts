// How Compose files are read: variables, other files, warnings and errors.
import { describe, expect, test } from "vitest";

import { errorOf, load, servicesOf, type Setup } from "../../test/compose-files.js";
import { stackSpec } from "./specs/stack-spec.js";

test("variables come from the environment, then from the .env file", () => {
  const files = {
    "compose.yml": "services: { web: { image: '${NAME}:${TAG}', environment: { TAG: , X: } } }",
    ".env": "TAG=1\nNAME=file",
  };
  expect(servicesOf({ files, env: { NAME: "shell" } })).toEqual({
    web: { image: "shell:1", environment: { TAG: "1", X: null } },
  });
});

test("a later file can take a variable from the caller, and the image's own command", () => {
  const files = {
    "compose.yml": "services: { web: { image: a, command: serve, environment: { A: 1 } } }",
    "compose.b.yml": "services: { web: { command: , environment: [A] } }",
  };
  expect(servicesOf({ files, env: { A: "caller" } })).toEqual({
    web: { image: "a", command: null, environment: { A: "caller" } },
  });
});

test("an env_file sees the variables of the one before it", () => {
  const files = {
    "compose.yml": "services: { web: { image: a, env_file: [a.env, b.env] } }",
    "a.env": "HOST=db\nPORT=1",
    "b.env": "PORT=2\nURL=$HOST:$PORT",
  };
  expect(servicesOf({ files })).toMatchObject({ web: { environment: { URL: "db:2" } } });
});

test("a long text with many aliases is refused by its size", () => {
  const aliases = Array.from({ length: 10_000 }, () => "*a").join();
  const files = { "compose.yml": `x-a: &a ${"x".repeat(200_000)}\nx-b: [${aliases}]` };
  expect(errorOf({ files })).toContain(
    "compose.yml:2: more than 16 MiB of text, including the aliases",
  );
});

test("ports keep their addresses, and an empty entrypoint its meaning", () => {
  const ports = ["127.0.0.1:80:80", "[::1]:80:80", "10.0.0.5::53/udp", "0.0.0.0:81:81"];
  const web = { image: "a", entrypoint: [], ports };
  const project = load({ files: { "compose.yml": JSON.stringify({ services: { web } }) } });
  const sources = { variables: new Map<string, string>(), readFile: () => new Uint8Array() };
  const { EndpointSpec, Labels, TaskTemplate } = stackSpec("s", project, sources).services[0]!.spec;
  expect(Labels?.["skep.publish.address"]).toBe(
    "127.0.0.1:80,[::1]:80,10.0.0.5::53/udp,0.0.0.0:81",
  );
  expect(EndpointSpec?.Ports?.map(({ TargetPort }) => TargetPort)).toEqual([53, 80, 81]);
  expect(TaskTemplate?.ContainerSpec?.Command).toEqual([""]);
  const files = { "compose.yml": "services: { web: { image: a, ports: ['localhost:80:80'] } }" };
  expect(errorOf({ files })).toContain('"localhost" is not an IP address');
});

test("the addresses of ports are added to those in a label of the file", () => {
  const deploy = { labels: { "skep.publish.address": "10.0.0.5:81" } };
  const web = { image: "a", ports: ["127.0.0.1:80:80", "81:81"], deploy };
  const project = load({ files: { "compose.yml": JSON.stringify({ services: { web } }) } });
  const sources = { variables: new Map<string, string>(), readFile: () => new Uint8Array() };
  const { Labels } = stackSpec("s", project, sources).services[0]!.spec;
  expect(Labels?.["skep.publish.address"]).toBe("127.0.0.1:80,10.0.0.5:81");
});

test("env_file has quotes and comments, and environment wins over it", () => {
  const files = {
    "compose.yml": `
services:
  web:
    image: web
    env_file: [a.env, { path: raw.env, format: raw }, { path: none.env, required: false }]
    environment: { B: own }
`,
    "a.env": 'A="quoted" # comment\nB=file',
    "raw.env": 'C="raw"',
  };
  const { model } = load({ files });
  expect([...(model.services?.get("web")?.environment ?? [])]).toEqual([
    ["A", "quoted"],
    ["B", "own"],
    ["C", '"raw"'],
  ]);
});

test("any number of services can share an env_file", () => {
  const service = "{ image: a, env_file: a.env }";
  const services = Array.from({ length: 250 }, (_, index) => `  s${index}: ${service}`);
  const files = { "compose.yml": `services:\n${services.join("\n")}`, "a.env": "A=1" };
  expect(load({ files }).model.services?.get("s249")?.environment).toEqual(new Map([["A", "1"]]));
});

describe("extends", () => {
  test("takes over a service of the same and of another file, whose paths are its own", () => {
    const files = {
      "compose.yml": `
services:
  web: { extends: { file: base/common.yml, service: app }, environment: { A: web } }
  admin: { extends: web, image: admin }
`,
      "base/common.yml": `
services:
  root: { user: root, volumes: [./data:/data] }
  app: { extends: root, image: app, environment: { A: app, B: app } }
`,
    };
    const common = {
      user: "root",
      environment: { A: "web", B: "app" },
      volumes: [{ type: "bind", source: "/app/base/data", target: "/data" }],
    };
    expect(servicesOf({ files })).toEqual({
      admin: { ...common, image: "admin" },
      web: { ...common, image: "app" },
    });
  });

  test.each([
    ["{ a: { extends: b }, b: { extends: a } }", "extends leads back to the same service"],
    ["{ a: { extends: none } }", "extends: this file has no service none"],
    [
      "{ a: { extends: { file: no.yml, service: b } } }",
      "/app/compose.yml:1: extends: cannot read /app/no.yml",
    ],
  ])("%s is refused", (services, message) => {
    expect(errorOf({ files: { "compose.yml": `services: ${services}` } })).toContain(message);
  });
});

describe("include", () => {
  test("adds another project, with its own folder and .env file", () => {
    const files = {
      "compose.yml": "include: [db/stack.yml]\nservices: { web: { image: 'web:${TAG}' } }",
      ".env": "TAG=1",
      "db/stack.yml": `
services:
  db: { image: "db:\${TAG}-\${EXTRA}", volumes: ["./data:/data"], environment: [EXTRA] }
networks: { back: }
`,
      "db/.env": "TAG=2\nEXTRA=x",
    };
    const project = load({ files });
    expect(project.model.services?.get("db")).toMatchObject({
      image: "db:1-x",
      environment: new Map([["EXTRA", "x"]]),
      volumes: [{ source: "/app/db/data" }],
    });
    expect([...(project.model.networks?.keys() ?? [])]).toEqual(["back"]);
  });

  test("refuses circles", () => {
    const circle = { "compose.yml": "include: [b.yml]", "b.yml": "include: [b.yml]" };
    expect(errorOf({ files: circle })).toBe("/app/b.yml:1: include leads back to /app/b.yml");
  });
});

test("a service with profiles is part of the stack if one of them is active", () => {
  const files = {
    "compose.yml": `
services:
  always: { image: a }
  debug: { image: a, profiles: [debug] }
  test: { image: a, profiles: [test, ci] }
`,
  };
  const names = (setup: Omit<Setup, "files">): string[] => [
    ...(load({ files, ...setup }).model.services?.keys() ?? []),
  ];
  expect(names({})).toEqual(["always"]);
  expect(names({ profiles: ["ci"] })).toEqual(["always", "test"]);
  expect(names({ env: { COMPOSE_PROFILES: "debug,test" } })).toEqual(["always", "debug", "test"]);
  expect(names({ service: "test" })).toEqual(["always", "test"]);
  expect(load({ files, env: { COMPOSE_PROFILES: "debug" } })).toMatchObject({
    files: ["/app/compose.yml"],
    profiles: ["debug"],
  });
  expect(names({ profiles: ["*"] })).toEqual(["always", "debug", "test"]);
});

test("a key that a stack ignores, and an unset variable, give a warning with its line", () => {
  const files = {
    "compose.yml": `
services:
  web:
    image: web\${NONE}
    container_name: one
`,
  };
  expect(load({ files }).warnings).toEqual([
    "/app/compose.yml:4: the variable NONE is not set, and replaced by nothing",
    "/app/compose.yml:5: services.web.container_name is ignored: `skep deploy` applies it",
  ]);
});

describe("an error names file, line and what was expected:", () => {
  test.each([
    [
      "enviroment: {}",
      "enviroment is not a key of the Compose specification (did you mean environment?)",
    ],
    ["deploy: { replicas: two }", 'deploy.replicas must be a whole number of 0 or more, not "two"'],
    ["dns: 1", 'dns must be text or a list of text, not 1 (write "1" with quotes)'],
    ["user: 1000", 'user must be text, not 1000 (write "1000" with quotes)'],
    ["ports: 80", "ports must be a list of ports, not 80"],
    [
      "ports: [a:b]",
      'ports must be a port such as 80 or 8080:80 (invalid containerPort: b), not "a:b"',
    ],
    [
      "stop_grace_period: 10",
      "stop_grace_period must be a duration such as 10s or 1m30s (missing unit in duration (write 10s for seconds)), not 10",
    ],
    ["labels:", "labels must be a mapping or a list of NAME=value, not empty"],
    [
      "deploy: { mode: all }",
      'deploy.mode must be replicated, global, replicated-job or global-job, not "all"',
    ],
    ["healthcheck: { disable: maybe }", 'healthcheck.disable must be true or false, not "maybe"'],
    [
      "volumes: ['a:b:c:d']",
      'volumes must be SOURCE:TARGET or SOURCE:TARGET:OPTIONS, not "a:b:c:d"',
    ],
    ["image: other", "image is already set on line 2"],
    ["stop_signal: SIGKILL.", 'stop_signal must be a signal such as SIGTERM, not "SIGKILL."'],
    [
      "\u00a0user: a",
      "\u00a0user is not a key of the Compose specification (did you mean user?) (replace the no-break space by a normal one)",
    ],
  ])("%s", (line, message) => {
    const text = errorOf({
      files: { "compose.yml": `services: { web: {\n  image: web,\n  ${line} } }` },
    });
    expect(text).toMatch(/^\/app\/compose\.yml:3: /);
    expect(text.replace("services.web.", "")).toContain(`compose.yml:3: ${message}`);
  });

  test("a no-break space after a key", () => {
    const files = { "compose.yml": "services:\n  web:\n    image:\u00a0web\n    user: a\n" };
    expect(errorOf({ files })).toMatch(
      /^\/app\/compose\.yml:3: .* \(replace the no-break space by a normal one\)$/,
    );
  });

  test.each([
    ["x-schedule: @daily", "@"],
    ["x-schedule: { cron: @every 1h }", "@"],
    ["x-schedule: * * * * *", "*"],
    ["x-schedule: */5 * * * *", "*"],
    ["x-route: *.shop.test:80", "*"],
    ["x-route: [a.test:80, *.shop.test:80]", "*"],
    ["environment: { HOSTS: * }", "*"],
  ])("%s", (line, first) => {
    const files = { "compose.yml": `services:\n  web:\n    ${line}\n    image: web\n` };
    expect(errorOf({ files })).toContain(`yml:3: a value that begins with ${first} needs quotes`);
  });

  test("a service without an image", () => {
    const files = { "compose.yml": "services:\n  web:\n    build: ." };
    expect(errorOf({ files })).toBe(
      "/app/compose.yml:2: services.web needs an image: a stack does not build; build and push it first, or use skep deploy",
    );
  });
});

describe("a hostile file is refused:", () => {
  const doubled = Array.from(
    { length: 30 },
    (_, level) => `x-${level + 1}: &a${level + 1} [*a${level}, *a${level}]`,
  );

  test.each([
    [
      "a few lines that expand to gigabytes",
      ["x-0: &a0 [x]", ...doubled].join("\n"),
      "more than 200000 values",
    ],
    ["an anchor within itself", "x-a: &a [*a]", "*a has no anchor &a before it"],
    [
      "deep nesting",
      `x-a: ${"[".repeat(300)}${"]".repeat(300)}`,
      "more than 100 levels of nesting",
    ],
    ["very deep nesting", `x-a: ${"[".repeat(100_000)}`, "nested too deeply"],
    ["a large file", `x-a: ${"a".repeat(5 * 2 ** 20)}`, "is larger than 4 MiB"],
    ["an empty file", "# nothing\n", "is empty"],
    ["a list", "- services", "a Compose file must be a mapping, not a list"],
    ["no YAML", "services: [", "/app/compose.yml:1: "],
  ])("%s", (_name, text, message) => {
    expect(errorOf({ files: { "compose.yml": text } })).toContain(message);
  });

  test("files that include others twice", () => {
    const files = Object.fromEntries(
      Array.from({ length: 20 }, (_, level) => [
        level === 0 ? "compose.yml" : `${level}.yml`,
        `include: [${level + 1}.yml, { path: [${level + 1}.yml, empty.yml] }]`,
      ]),
    );
    const all = { ...files, "20.yml": "services: { a: { image: a } }", "empty.yml": "{}" };
    expect(errorOf({ files: all })).toBe("a stack can have up to 200 files");
  });
});
