import { expect, test } from "vitest";

import type { ContainerSpec } from "../../shared/docker-api/container-spec.js";
import type { ServiceExplanation } from "../../shared/docker-api/plan-and-explain.js";
import type { Client } from "../daemon/client.js";
import { failureLines } from "./failure-details.js";

/** The report of a task with this spec that has ended with `Words`, and has written `log`. */
function reportOf(spec: ContainerSpec, log: string, Words = "it failed"): Promise<string[]> {
  const client = {
    request: () => Promise.resolve({ Spec: { ContainerSpec: { ...spec, TTY: true } } }),
    download: () => Promise.resolve({ content: [Buffer.from(log)] }),
  };
  const explained = { Name: "production_web", Failure: { ID: "task", Words }, Tasks: [] };
  return failureLines(client as unknown as Client, explained as unknown as ServiceExplanation);
}

test.each([
  [["URL=pg://shop:s3cret@db/a?b"], "cannot reach pg://shop:s3cret@db/a?b", "cannot reach ${URL}"],
  [["URL=pg://shop:s3cret@db"], "wrong password s3cret", "wrong password ${URL}"],
  [["DB_PASSWORD=a$&(b"], "wrong: a$&(b", "wrong: ${DB_PASSWORD}"],
  [["A=12345678", "B=123456789"], "123456789 12345678", "${B} ${A}"],
  [["PEM=first-line\nsecond-line"], "bad second-line", "bad ${PEM}"],
  [["PORT=8080", "STAGE=production", "KEY="], "production: 8080", "production: 8080"],
])("with the variables %j, the log line %j is shown as %j", async (variables, line, shown) => {
  expect(await reportOf({ Env: variables }, `${line}\n`)).toEqual(["it failed", `  | ${shown}`]);
});

test("a value is masked in the cause too, and before a line is cut", async () => {
  const filler = "x".repeat(395);
  expect(
    await reportOf({ Env: ["T=long-s3cret"] }, `${filler}long-s3cret`, "check: long-s3cret"),
  ).toEqual(["check: ${T}", `  | ${filler}\${T}`]);
});

test.each([
  [
    ["--requirepass", "s3cret", "yes"],
    'requirepass "s3cret" "yes"',
    'requirepass "(hidden)" "yes"',
  ],
  [["--api-key=two words"], "bad two words", "bad (hidden)"],
  [["--masterauth", 's3"cret'], 'bad "s3\\"cret"', 'bad "(hidden)"'],
  [["sh", "-c", "serve --token 'two words'; true"], "bad two words", "bad (hidden)"],
  [["sh", "-c", "PGPASSWORD=s3cret psql"], "psql: bad s3cret", "psql: bad (hidden)"],
  [["sh", "-c", "/bin/redis-cli -h db -a s3cret ping"], "bad s3cret", "bad (hidden)"],
  [["pg://shop:s3cret@db"], "bad s3cret", "bad (hidden)"],
])("with the arguments %j, the log line %j is shown as %j", async (Args, line, shown) => {
  expect(await reportOf({ Args }, line)).toEqual(["it failed", `  | ${shown}`]);
});

test.each([
  "rsync -a uploads copy",
  "nginxx --keyspace orders",
  "serve --password-file passwords.txt --tls-key /run/secrets/tls.key",
  "mongod --auth --verbose --use-token=true",
  "pg_dump --no-password orders",
  "serve --password $DB_PASSWORD",
])("nothing is masked in %j", async (line) => {
  expect(await reportOf({ Args: line.split(" ") }, "", line)).toEqual([line]);
});

test("a very long value is masked", async () => {
  const value = "Ab1".repeat(40_000);
  expect((await reportOf({ Args: ["--key", value] }, value)).join()).not.toContain("Ab1");
});
