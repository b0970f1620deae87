// What `x-postgres` makes of a service that was written for the official image.
import { expect, test } from "vitest";

import { ProjectFolder } from "../../../test/project-folder.js";
import { stackOf } from "../../../test/recipe-project.js";

const PASSWORD = "environment: { POSTGRES_PASSWORD: secret }";

/** The first file has the service `sql` with these keys, and the second one adds the recipe. */
function replaced(keys: string, { files = {}, rest = "", second = "x-postgres: true" } = {}) {
  using folder = new ProjectFolder({
    "compose.yaml": `services:\n  sql: { ${keys} }\n${rest}`,
    "skep.yaml": `services:\n  sql: { ${second} }`,
    ...files,
  });
  const stack = stackOf(folder, "skep.yaml");
  const containerOf = (key: string) => stack.service(key).spec.TaskTemplate!.ContainerSpec!;
  const { secrets = [] } = stack.services.find(({ name }) => name === "sql") ?? {};
  const passwords = secrets.map(({ file, name }) => `${name} as ${file.Name}`);
  return { ...stack, containerOf, passwords };
}

test("the members get the service's names, and the former service its image, data and scripts", () => {
  const { args, containerOf, passwords, secrets, service, warnings } = replaced(
    `image: "docker.io/library/postgres:15-alpine", container_name: shop_sql_1, hostname: pg, networks: [back],
     env_file: db.env, user: "70", read_only: true, mem_limit: 1g, ports: ["127.0.0.1:5432:5432"],
     command: "-c max_connections=200 --work-mem=8MB -c listen_addresses=*", healthcheck: { test: pg_isready },
     volumes: ["data:/var/lib/postgresql/data", "./init.sh:/docker-entrypoint-initdb.d/init.sh:ro"],
     deploy: { placement: { constraints: [node.hostname==n1] } }`,
    {
      rest: "networks: { back: }\nvolumes: { data: { x-backup: postgres } }",
      files: {
        "db.env":
          "POSTGRES_DB=my-shop\nPOSTGRES_USER=my-shop\nPOSTGRES_PASSWORD=secret\nTZ=Europe/Oslo",
        "init.sh": "",
      },
    },
  );
  expect(warnings).toBe("");
  expect(args).toEqual({
    AUTH_METHOD: "md5",
    DB_NAME: "my-shop",
    DB_SUPERUSER: "true",
    DB_USER: "my-shop",
    SETTINGS: "timezone = 'Europe/Oslo'\nmax_connections = '200'\nwork_mem = '8MB'\n",
  });
  expect(passwords).toContain("shop_sql_password as db_password");
  expect(secrets).toMatchObject([{ Name: "shop_sql_password", Data: btoa("secret") }]);

  const { spec } = service("sql");
  expect(JSON.stringify(spec)).not.toMatch(/=secret|pg_isready|node.hostname|shop_data|"70"/);
  expect(spec.EndpointSpec?.Ports).toMatchObject([{ TargetPort: 5432 }]);
  expect(spec.TaskTemplate).toMatchObject({
    Resources: { Limits: { MemoryBytes: 2 ** 30 } },
    Networks: [{ Target: "0-shop_sql-private" }, { Target: "shop_back" }],
  });
  expect(spec.TaskTemplate?.Networks?.[1]?.Aliases?.toSorted()).toEqual([
    "pg",
    "shop_sql_1",
    "sql",
  ]);

  const check = service("sql-check").spec;
  expect(check.TaskTemplate?.Networks).toEqual([{ Target: "shop_back", Aliases: ["sql-check"] }]);
  expect(check.EndpointSpec?.Ports ?? []).toEqual([]);

  const former = service("sql-former").spec;
  expect(Object.keys(former.Labels!).join()).not.toContain("skep.backup");
  expect(former.EndpointSpec?.Ports ?? []).toEqual([]);
  expect(former.TaskTemplate).toMatchObject({
    Networks: [{ Target: "0-shop_sql-private" }],
    Placement: { Constraints: ["node.hostname==n1"] },
  });
  expect(containerOf("sql-former")).toMatchObject({
    User: "70",
    Mounts: [{ Target: "/docker-entrypoint-initdb.d/init.sh" }, { Source: "shop_data" }],
  });
  expect(containerOf("sql-former").Args?.slice(0, 2)).toEqual(["postgres", "-c"]);
  expect(containerOf("sql-former").ReadOnly).toBeUndefined();
});

test("the user postgres has one password, and the database of its name", () => {
  const { args, generatedSecrets, passwords } = replaced(`image: "postgres:17", ${PASSWORD}`);
  expect(args).toMatchObject({ DB_USER: "postgres", DB_NAME: "postgres" });
  expect(passwords).toContain("shop_sql_password as db_admin_password");
  expect(generatedSecrets.map(({ Name }) => Name)).toEqual(["shop_sql_archive"]);
});

test.each(["POSTGRES_PASSWORD_FILE: /run/secrets/pw", `POSTGRES_PASSWORD: '{{secret "pw"}}'`])(
  "with %s, the members use the project's secret",
  (variable) => {
    const { args, passwords } = replaced(
      `image: "postgres:17", secrets: [{ source: mine, target: pw }, user],
       environment: { ${variable}, POSTGRES_USER_FILE: /run/secrets/user }`,
      {
        rest: "secrets: { mine: { x-generate: true }, user: { file: user } }",
        files: { user: "shop\n" },
      },
    );
    expect(passwords).toContain("shop_mine as db_password");
    expect(args).toMatchObject({ DB_USER: "shop" });
  },
);

test("the backups have all databases, because the application may create its own", () => {
  const { service } = replaced(`image: "postgres:17", ${PASSWORD}`);
  expect(service("sql").spec.Labels).toMatchObject({
    "skep.backup.shop_sql-member.dump": "db-await-replay; db-dump-all",
    "skep.backup.shop_sql-member.load": "db-load --all",
  });
});

test("a server that asks for no password stays so", () => {
  const { args } = replaced(`image: "postgres:14", environment: [POSTGRES_HOST_AUTH_METHOD=trust]`);
  expect(args).toMatchObject({ AUTH_METHOD: "trust" });
});

test.each([
  ["pgvector/pgvector:0.8.0-pg16", "postgresql-17-pgvector"],
  ["postgis/postgis:16-3.4-alpine", "postgresql-17-postgis-3"],
  ["mirror.example.com/library/postgres:9.6", undefined],
])("%s brings the package %s", (image, name) => {
  expect(replaced(`image: "${image}", ${PASSWORD}`).args?.["PACKAGES"]).toBe(name);
});

test("without the image nothing moves in, and the user and the database stay", () => {
  const { args, containerOf, services } = replaced(
    `image: "postgres:18", environment: [POSTGRES_USER=shop, POSTGRES_PASSWORD=a], volumes: ["/data"]`,
    { second: "x-postgres: true, image: !reset null, volumes: !reset []" },
  );
  expect(services.map(({ name }) => name)).toEqual(["sql", "sql-etcd"]);
  expect(args).toMatchObject({ DB_NAME: "shop" });
  expect(containerOf("sql").Mounts).toMatchObject([{ Source: "shop_sql-member" }]);
});

test("`settings` take precedence over the command, and `members` applies to both services", () => {
  const { args, service } = replaced(`image: "postgres:17", command: -N 200, ${PASSWORD}`, {
    second: `x-postgres: { settings: { max_connections: 50, log_line_prefix: "it's \\\\" },
      members: { deploy: { placement: { constraints: [node.role==manager] } } } }`,
  });
  expect(args?.["SETTINGS"]).toBe("max_connections = '50'\nlog_line_prefix = 'it''s \\\\'\n");
  for (const key of ["sql", "sql-etcd"])
    expect(service(key).spec.TaskTemplate?.Placement).toEqual({
      Constraints: ["node.role==manager"],
      MaxReplicas: 1,
    });
});

test("a service whose profile is not active adds nothing", () => {
  const rest = "  web: { image: web }";
  expect(replaced("image: postgres, profiles: [sql]", { rest }).services).toHaveLength(1);
});

test("a mount that the members do not get is named", () => {
  const keys = `image: "postgres:17", ${PASSWORD}, volumes: ["dumps:/dumps"]`;
  const { warnings } = replaced(keys, { rest: "volumes: { dumps: }" });
  expect(warnings).toContain("the members do not get /dumps");
});

const OF_17 = `image: "postgres:17", ${PASSWORD}`;

test.each([
  [`image: "postgres:alpine", ${PASSWORD}`, "", "image: x-postgres has PostgreSQL 17"],
  [`image: "bitnami/postgresql:16", ${PASSWORD}`, "", "lacks what bitnami/postgresql:16 adds"],
  [`image: "postgres:17"`, "", "set POSTGRES_PASSWORD"],
  [`${OF_17}, build: .`, "", "build: x-postgres has its own image"],
  [`${OF_17}, network_mode: host`, "", "network_mode: x-postgres has its own"],
  [`${OF_17}, command: "postgres -c config_file=/a"`, "", "cannot start with config_file"],
  [`${OF_17}, command: "sh -c start"`, "", "cannot start with sh"],
  [`${OF_17}, command: "-p 5433"`, "", "listen on port 5432"],
  [
    `image: "postgres:17", environment: [POSTGRES_PASSWORD=a, POSTGRES_DB=a;b]`,
    "",
    "needs a POSTGRES_DB",
  ],
  [
    `image: "postgres:17", environment: [POSTGRES_PASSWORD=a, POSTGRES_USER=replicator]`,
    "",
    "choose another",
  ],
  [`image: "postgres:17", environment: [POSTGRES_PASSWORD_FILE=/a]`, "", "make it a secret"],
  [OF_17, "secrets: { sql_password: { file: other } }", "needs the name of the secret"],
  [OF_17, "  sql-etcd: { image: etcd }", "needs the name sql-etcd"],
  [
    `${OF_17}, volumes: ["run:/var/run/postgresql"]`,
    `  web: { image: web, volumes: ["run:/run/pg"] }\nvolumes: { run: }`,
    "web shares /var/run/postgresql",
  ],
])("%s %s is refused with the alternative", (keys, rest, cause) => {
  expect(() => replaced(keys, { rest })).toThrow(cause);
});

test.each([
  ["false", "must be true or a mapping"],
  ["{ setings: {} }", "did you mean settings"],
  ["{ packages: ['a; b'] }", "the name of a Debian package"],
  ["{ settings: { 'a b': 1 } }", "the name of a parameter"],
  ["{ setup: missing.sql }", "missing.sql is missing"],
  ["{ members: { imag: a } }", "did you mean image"],
])("x-postgres: %s is refused", (value, cause) => {
  expect(() => replaced(OF_17, { second: `x-postgres: ${value}` })).toThrow(cause);
});
