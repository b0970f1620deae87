/** The shop's client of PostgreSQL with its real driver, against a server that only knows the steps of a login. */
import { execFile } from "node:child_process";
import { once } from "node:events";
import { cpSync, mkdtempDisposableSync, writeFileSync } from "node:fs";
import { type AddressInfo, createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";

import { expect, test } from "vitest";

const run = promisify(execFile);
const APP = join(import.meta.dirname, "../../deploy/examples/shop/app");
const LOGIN_MS = 2_000;
/** The messages AuthenticationOk and ReadyForQuery. */
const ACCEPTED = "R\0\0\0\x08\0\0\0\0";
const READY = "Z\0\0\0\x05I";

test("a slow login is awaited, because its repetitions would keep a busy server from ending any", async () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), "skep-shop-client-"));
  const cwd = folder.path;
  cpSync(APP, cwd, { recursive: true });
  writeFileSync(join(cwd, "password"), "secret");
  const NODE_EXTRA_CA_CERTS = process.env["SKEP_TEST_EXTRA_CA_CERTS"];
  await run("npm", ["ci", "--omit=dev"], { cwd, env: { ...process.env, NODE_EXTRA_CA_CERTS } });

  let logins = 0;
  await using server = createServer((socket) => {
    logins++;
    socket.on("error", () => undefined);
    socket.once("data", () => {
      socket.on("data", () => socket.write(READY));
      void sleep(LOGIN_MS).then(() => socket.write(ACCEPTED + READY));
    });
  }).listen(0, "127.0.0.1");
  await once(server, "listening");

  const { port } = server.address() as AddressInfo;
  const env = {
    PGHOST: "127.0.0.1",
    PGPORT: `${port}`,
    PGUSER: "app",
    PGPASSWORD_FILE: "password",
  };
  const script = `await (await import("./database.js")).query("select")`;
  await run(process.execPath, ["--input-type=module", "--eval", script], { cwd, env });
  expect(logins).toBe(1);
});
