/**
 * Small projects that Skep once read in another way than Compose. A unit test checks Skep against
 * them, and the nightly tier checks them against Compose.
 */
import type { Meaning } from "./meaning.js";
import type { Sample } from "./sample.js";

export type Finding = readonly [
  name: string,
  sample: Sample,
  /** By the paths of `Meaning`; a leading dot stands for `services.web.`. */
  expected: Partial<Meaning>,
  /** Set if Compose has another result. */
  warning?: string,
];

export function valuesAt(meaning: Meaning, expected: Partial<Meaning>): Partial<Meaning> {
  const paths = Object.keys(expected);
  return Object.fromEntries(
    paths.map((path) => [path, meaning[path.replace(/^\./, "services.web.")]]),
  );
}

const web = (keys = ""): string => `services: { web: { image: web, ${keys} } }\n`;

/** @param texts of the files that are merged */
function merged(texts: readonly string[], others: Sample["files"] = {}): Sample {
  const files = Object.fromEntries(texts.map((text, index) => [`${index}.yaml`, text]));
  return { files: { ...files, ...others }, flags: { "compose-file": Object.keys(files) } };
}

const webs = (...keys: string[]): Sample => merged(keys.map(web));

const networks = (...settings: string[]): Sample =>
  merged(settings.map((one) => `${web("networks: [n]")}networks: { n: { ${one} } }`));

const envFiles = (keys: string, a: string, b = ""): Sample =>
  merged([web(keys)], { a: `${a}\n`, b: `${b}\n` });

function stages(dotenv: string, more: Omit<Sample, "files"> = {}): Sample {
  const files = {
    "compose.yaml": web("user: dev-$A"),
    "prod/p.yaml": web("user: prod-$A"),
    "prod/.env": "A=own",
    ".env": dotenv,
    "a.env": "B=b",
    "b.env": "A=$B",
  };
  return { files, ...more };
}

const PROFILES = "services: { web: { image: a, profiles: [a] }, db: { image: b, profiles: [b] } }";
const INCLUDE = "include: [part/a.yaml]\n";
const PART = { "part/a.yaml": web("user: part, ports: [80]") };
const BASE = { "base.yaml": web("ports: [80]") };
const EXTENDS = "extends: { file: base.yaml, service: web }";
const KEYS = "secrets: { a: { environment: HOME }, b: { environment: HOME } }";

const CHOICE_OF_FILES: readonly Finding[] = [
  ["COMPOSE_FILE in .env", stages("COMPOSE_FILE=compose.yaml:prod/p.yaml"), { ".user": "prod-" }],
  [
    "COMPOSE_PATH_SEPARATOR",
    stages("COMPOSE_PATH_SEPARATOR=;", { env: { COMPOSE_FILE: "compose.yaml;prod/p.yaml" } }),
    { ".user": "prod-" },
  ],
  ["a second .env", stages("COMPOSE_FILE=prod/p.yaml"), { ".user": "prod-own", name: "prod" }],
  [
    "--env-file",
    stages("A=a", { flags: { "env-file": ["a.env", "b.env"] } }),
    { ".user": "dev-b" },
  ],
  [
    "COMPOSE_ENV_FILES",
    stages("A=a", { env: { COMPOSE_ENV_FILES: "a.env,b.env" } }),
    { ".user": "dev-b" },
  ],
  ["no .env", stages("A=a", { env: { COMPOSE_DISABLE_ENV_FILE: "1" } }), { ".user": "dev-" }],
  ["a folder called .env", merged([web()], { ".env/python": "" }), { ".image": "web" }],
  ["a subfolder", stages("A=a", { cwd: "prod" }), { ".user": "dev-own", name: "myshop" }],
  [
    "--project-directory",
    stages("A=a", { flags: { "compose-file": ["prod/p.yaml"], "project-directory": "." } }),
    { ".user": "prod-a", name: "myshop" },
  ],
  [
    "an override file of another name",
    {
      files: {
        "compose.yaml": web(),
        "docker-compose.override.yml": `x-standby: false\n${web("user: a")}`,
      },
    },
    { ".user": "a" },
    "Reading docker-compose.override.yml too",
  ],
  [
    "an override file that renames the project",
    {
      files: {
        "compose.yaml": web(),
        "compose.override.yaml": `name: dev\nx-standby: false\n${web("user: a")}`,
      },
    },
    { ".user": undefined, name: "myshop" },
    "compose.override.yaml is not read, because it renames the stack",
  ],
  [
    "--profile replaces COMPOSE_PROFILES",
    {
      files: { "compose.yaml": PROFILES, ".env": "COMPOSE_PROFILES=a" },
      flags: { profile: ["b"] },
    },
    { ".image": undefined },
  ],
  [
    "a space in profiles",
    merged([PROFILES], { ".env": "COMPOSE_PROFILES=b, a" }),
    { ".image": "a" },
  ],
  [
    "the last name is the variable of all files",
    merged([`name: a\n${web("user: $COMPOSE_PROJECT_NAME")}`, "name: ${A:-b}"]),
    { ".user": "b" },
  ],
  [
    "-p in .env",
    stages("A=$COMPOSE_PROJECT_NAME", { flags: { "project-name": "p" } }),
    { ".user": "dev-p" },
    "Compose ignores -p",
  ],
  ["capitals in a name", merged([`name: Shop\n${web()}`]), { name: "Shop" }, "makes it shop"],
];

const MERGING: readonly Finding[] = [
  ["a later route", webs("x-route: a.test:1", "x-route: b.test:1"), { ".x-route": "b.test:1" }],
  [
    "a list after a route",
    webs("x-route: a.test:1", "x-route: [b.test:1]"),
    { ".x-route.a.test:1": undefined, ".x-route.b.test:1": "present" },
  ],
  ["an empty key", webs("ports: [80]", "ports: "), { ".ports.80/tcp": "present" }],
  ["an empty service", merged([web(), "services: { web: }"]), { ".image": "web" }],
  [
    "a changed included service",
    merged([INCLUDE + web("user: own"), web("ports: !reset []")], PART),
    { ".user": "own", ".ports.80/tcp": undefined },
  ],
  [
    "an extended included service",
    merged([`${INCLUDE}services: { b: { extends: web } }`], PART),
    { "services.b.user": "part" },
  ],
  [
    "a tag on an included service",
    merged([`${INCLUDE}services: { web: !override { image: a } }`], PART),
    { ".user": undefined },
    "services.web differs from Compose",
  ],
  [
    "a tag on include",
    merged([INCLUDE, `include: !reset []\n${web()}`], PART),
    { ".user": "part" },
  ],
  [
    "!reset of an entry of an included list",
    merged([INCLUDE + web("labels: { a: !reset null }")], { "part/a.yaml": web("labels: [a=1]") }),
    { ".labels.a": undefined },
    "labels.a differs from Compose",
  ],
  [
    "!reset of an entry of merged mappings",
    webs("labels: { a: 1 }", "labels: { b: 1 }", "labels: { a: !reset null }"),
    { ".labels.a": undefined },
    "labels.a differs from Compose",
  ],
  [
    "!reset with extends",
    merged([web("ports: [81]"), web(`${EXTENDS}, ports: !reset []`)], BASE),
    { ".ports.80/tcp": undefined, ".ports.81/tcp": undefined },
  ],
  [
    "!reset in an extended file",
    merged([web("user: a"), web(EXTENDS)], { "base.yaml": web("user: !reset null") }),
    { ".user": "a" },
  ],
  ["!reset in a list", webs("cap_add: [!reset KILL]"), { ".cap_add.KILL": undefined }],
  [
    "!reset of a setting's other spelling",
    webs("x-schedule: { time_zone: UTC }", "x-schedule: { time_zone: !reset null }"),
    { ".x-schedule.timezone": undefined },
  ],
  ["!reset after <<", webs("<<: { user: a }, user: !reset null"), { ".user": undefined }, "by <<"],
  [
    "a dependency by name",
    merged([
      `services: { db: { image: a } }`,
      web("depends_on: { db: { condition: service_healthy } }"),
      web("depends_on: [db]"),
    ]),
    { ".depends_on.db": "present", ".depends_on.db.condition": undefined },
  ],
  [
    "!reset of a dependency",
    webs("depends_on: [db]", "depends_on: { db: !reset {} }"),
    { ".depends_on.db": undefined },
  ],
  [
    "a port on two addresses",
    webs("ports: ['10.0.0.1:1:1']", "ports: ['10.0.0.2:1:1']"),
    { ".ports.10.0.0.1:1:1/tcp": "present", ".ports.10.0.0.2:1:1/tcp": "present" },
  ],
  [
    "a port that is restricted later",
    webs("ports: ['1:1']", "ports: ['127.0.0.1:1:1']"),
    { ".ports.1:1/tcp": undefined },
    "ports differs from Compose, which also keeps 1:1/tcp",
  ],
  ["devices", webs("devices: [/a]", "devices: ['/b:/a']"), { ".devices.a.source": "/b" }],
  ["tmpfs", webs("tmpfs: /a:size=1", "tmpfs: /a:size=2"), { ".tmpfs./a:size=1": undefined }],
  ["a slash", webs("volumes: ['/a:/x']", "volumes: ['/b:/x/']"), { ".volumes.x.source": "/b" }],
  [
    "the default target of a secret",
    merged([web("secrets: [a, { source: b, target: /run/secrets/a }]") + KEYS]),
    { ".secrets.a.source": "b" },
  ],
  ["external later", networks("name: a", "external: true"), { "networks.n.name": "a" }],
  [
    "external earlier",
    networks("external: true", "external: false"),
    { "networks.n.name": undefined },
  ],
  [
    "another subnet",
    networks(...[1, 2].map((n) => `ipam: { config: [{ subnet: 10.${n}.0.0/24 }] }`)),
    { "networks.n.ipam.config.10.1.0.0/24.subnet": undefined },
  ],
];

const VALUES: readonly Finding[] = [
  ["JSON as a default", webs("user: '${HOME:-{a: {b: 1}}}'"), { ".user": "/home/user" }],
  ["# in a command", webs("command: 'a #b'"), { ".command": '["a","#b"]' }],
  ["\\ in a command", webs('command: a "\\d"'), { ".command": '["a","d"]' }],
  ["$( in a command", webs("command: a $$(b c)"), { ".command": '["a","$(b c)"]' }],
  ["&& in a command", webs("command: a && b"), { ".command": '["a","&&","b"]' }, "ends it at &"],
  ["a date", webs("labels: { a: 2024-01-01 }"), { ".labels.a": "2024-01-01" }, "in quotes"],
  ["days", webs("stop_grace_period: 1w1d"), { ".stop_grace_period": "192h0m0s" }],
  ["an empty name server", webs("dns: ''"), { ".dns.": undefined }],
  ["an empty port", webs("ports: [{ target: 1, published: '' }]"), { ".ports.1/tcp": "present" }],
  ["a range", webs("ports: ['1-2:3']"), { ".ports.1:3/tcp": "present" }, "one free port"],
  ["ro,rw", webs("volumes: ['/a:/a:ro,rw']"), { ".volumes.a.read_only": undefined }],
  [
    "hosts of a build",
    webs("build: { extra_hosts: [a=::1, a=::2] }"),
    { ".build.extra_hosts.a:::1": "present" },
  ],
  ["other names", envFiles("env_file: a", "größe[0]=1"), { ".environment.größe[0]": "1" }],
  ["other escapes", envFiles("env_file: a", 'A="\\f\\0101"'), { ".environment.A": "\fA" }],
  ["a name alone", envFiles("env_file: [a, b]", "A=1", "A"), { ".environment.A": "1" }],
  ["an env_file twice", envFiles("env_file: [a, b, a]", "A=1", "A=2"), { ".environment.A": "2" }],
  [
    "an env_file sees the service's variables and the project's name",
    envFiles("env_file: a, environment: [B=b]", "A=$B-$COMPOSE_PROJECT_NAME"),
    { ".environment.A": "b-myshop" },
  ],
  [
    "an env_file and the .env of an included project",
    merged([INCLUDE], { "part/a.yaml": web("env_file: a"), "part/a": "A=$B", "part/.env": "B=b" }),
    { ".environment.A": "b" },
    "environment.A differs from Compose",
  ],
];

export const FINDINGS = [...CHOICE_OF_FILES, ...MERGING, ...VALUES];
