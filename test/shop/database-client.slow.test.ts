/** The shop's client of PostgreSQL with its real driver, against a server that only knows the steps of a login. */
import { execFile } from "node:child_process";
import { once } from "node:events";
import { copyFileSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { type AddressInfo, createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";

import { afterAll, beforeAll, expect, test } from "vitest";

import { installNodeModules, SHOP_FOLDER } from "../../deploy/demo/shop/archives.js";

const run = promisify(execFile);
const INSTALL_LIMIT_MS = 60_000;
const LOGIN_MS = 2_000;
/** The messages AuthenticationOk and ReadyForQuery. */
const ACCEPTED = "R\0\0\0\x08\0\0\0\0";
const READY = "Z\0\0\0\x05I";

let folder: string;

beforeAll(async () => {
  folder = mkdtempSync(join(tmpdir(), "skep-shop-client-"));
  copyFileSync(join(SHOP_FOLDER, "app/database.js"), join(folder, "database.js"));
  writeFileSync(join(folder, "password"), "secret");
  await installNodeModules(folder);
}, INSTALL_LIMIT_MS);

afterAll(() => rmSync(folder, { recursive: true, force: true }));

function runWithClient(script: string, port = 5432) {
  const env = {
    PGHOST: "127.0.0.1",
    PGPORT: `${port}`,
    PGUSER: "app",
    PGPASSWORD_FILE: "password",
  };
  const program = `import { query } from "./database.js"; ${script}`;
  return run(process.execPath, ["--input-type=module", "--eval", program], { cwd: folder, env });
}

test("a slow login is awaited, because its repetitions would keep a busy server from ending any", async () => {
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

  await runWithClient(`await query("select")`, (server.address() as AddressInfo).port);
  expect(logins).toBe(1);
});

test("an attempt to reach a silent host ends before the limit of a login", async () => {
  const script = `
    import { Socket } from "node:net";
    // As with a host without power, the connection neither succeeds nor fails.
    Socket.prototype.connect = () => undefined;
    const answer = query("select");
    // The time for repetitions is over, so the first failure is the result.
    performance.now = () => Infinity;
    await answer;`;
  await expect(runWithClient(script)).rejects.toMatchObject({
    stderr: expect.stringContaining("Error: the database's host does not answer") as string,
  });
});
