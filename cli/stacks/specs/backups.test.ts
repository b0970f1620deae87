import { expect, test } from "vitest";

import { load } from "../../../test/compose-files.js";
import { stackSpec } from "./stack-spec.js";

function labelsOf(
  backup: string,
  services = "{ db: { image: a, volumes: [data:/d] }, web: { image: a } }",
) {
  const project = load({
    files: {
      "compose.yaml": `services: ${services}\nvolumes:\n  data:\n    x-backup: ${backup}\n`,
    },
  });
  const sources = { variables: new Map<string, string>(), readFile: () => new Uint8Array() };
  return stackSpec("s", project, sources).services.flatMap(({ name, spec }) =>
    Object.entries(spec.Labels ?? {})
      .filter(([key]) => key.startsWith("skep.backup"))
      .map(([key, value]) => `${name} ${key}=${value}`),
  );
}
const SHARED = "{ web: { image: a, volumes: [data:/d] }, db: { image: a, volumes: [data:/d] } }";

test("x-backup becomes labels of the service that mounts the volume", () => {
  expect(labelsOf('{ schedule: "@daily", keep: 3, stop: yes }')).toEqual([
    "db skep.backup.s_data.schedule=@daily",
    "db skep.backup.s_data.keep=3",
    "db skep.backup.s_data.stop=true",
  ]);
  expect(labelsOf("{}", SHARED)).toEqual(["db skep.backup.s_data.schedule="]);
  expect(labelsOf("{ check: ls, service: web }", SHARED)).toContain(
    "web skep.backup.s_data.check=ls",
  );
});

test("one word is a preset, to which a later file can add settings", () => {
  expect(labelsOf("postgres")).toContain("db skep.backup.s_data.preset=postgres");
  const files = {
    "compose.yaml": "volumes: { data: { x-backup: mysql } }\nservices: { db: { image: a } }",
    "compose.override.yaml": "volumes: { data: { x-backup: { keep: all } } }",
  };
  expect(load({ files }).model.volumes?.get("data")?.["x-backup"]).toEqual({
    preset: "mysql",
    keep: "all",
  });
});

test.each([
  ["postgresql", /compose.yaml:4.*postgres, mariadb or mysql/],
  ["postgres", /db and web mount the volume: name the one/],
  [
    "{ schedule: nightly }",
    /compose.yaml:4.*volumes.data.x-backup: schedule: invalid schedule "nightly"/,
  ],
  ["{ retention: 3 }", /compose.yaml:4.*retention/],
  ["{ check: ls }", /db and web mount the volume: name the one/],
  ["{ service: cache }", /cache does not mount the volume/],
])("%s is refused", (backup, message) => {
  expect(() => labelsOf(backup, SHARED)).toThrow(message);
});
