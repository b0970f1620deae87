import { mkdtemp, readFile, rm, stat, writeFile } from "node:fs/promises";
import { createServer, type Server } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { buffer } from "node:stream/consumers";

import { afterAll, beforeAll, beforeEach, expect, test } from "vitest";

import { DAY_MS } from "../../../shared/core/time.js";
import { runSkep, type SkepOptions, type SkepRun } from "../../../test/setup/run-skep.js";

/** Stands for a backup; the commands do not read it. */
const STATE = Buffer.from("skep-snp, services, and a hidden secret; ".repeat(100));

const QUESTION = "Restore this backup? [y/N] (shown)";
const LATER = "2999-01-01T00:00:00Z";
const CLIENTS = [
  { ID: "a".repeat(64), Name: "deploy", Role: "operator", ExpiresAt: LATER },
  { ID: "b".repeat(64), Name: "revoked", Role: "admin", ExpiresAt: LATER, RevokedAt: LATER },
  { ID: "c".repeat(64), Name: "expired", Role: "admin", ExpiresAt: "1960-01-01T00:00:00Z" },
];

let folder: string;
let server: Server;
let hasSecrets: string | undefined;
let unlockKey: string;
let restored: Buffer[];

/** A daemon that sends `STATE` as its backup, and records what it is asked to restore. */
beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), "skep-backup-"));
  server = createServer((request, response) => {
    if (request.url?.endsWith("/unlockkey") === true) {
      response.end(JSON.stringify({ UnlockKey: unlockKey }));
      return;
    }
    if (request.url?.endsWith("/client-certs") === true) {
      response.end(JSON.stringify(CLIENTS));
      return;
    }
    if (request.method === "GET") {
      if (hasSecrets !== undefined) response.setHeader("x-skep-secrets", hasSecrets);
      response.end(STATE);
      return;
    }
    buffer(request).then(
      (body) => {
        if (request.url?.endsWith("/plan") === true) {
          const Backup = request.url.includes("repository") ? { ID: "0123456789" } : undefined;
          const Time = new Date(Date.now() - 3 * DAY_MS).toISOString();
          response.end(JSON.stringify({ Time, Hosts: ["host1", "host2"], Backup }));
          return;
        }
        restored.push(body);
        response.end(JSON.stringify({ NodeID: "n1" }));
      },
      () => response.destroy(),
    );
  });
  await new Promise<void>((resolve) => server.listen(join(folder, "skep.sock"), resolve));
});

afterAll(async () => {
  server.close();
  server.closeAllConnections();
  await rm(folder, { recursive: true, force: true });
});

beforeEach(() => {
  restored = [];
  unlockKey = "";
});

const FILES = {
  "/pass": "correct horse\n",
  "/other": "battery staple",
  "/empty": " \n",
  "/two": "a\nb\n",
};

const skep = (...args: readonly string[]): Promise<SkepRun> => runWith({}, args);

function runWith(options: Partial<SkepOptions>, args: readonly string[]): Promise<SkepRun> {
  return runSkep(["swarm", ...args], {
    socketPath: join(folder, "skep.sock"),
    files: FILES,
    ...options,
  });
}

test.each([undefined, "false"])(
  "a swarm without secrets (%s) is saved as in release 0.1.0",
  async (header) => {
    hasSecrets = header;
    const file = join(folder, `plain-${header}`);
    const { stdout } = await skep("backup", file);
    expect(stdout).toBe(`${file}: 4.004KiB written.\n`);
    expect(await readFile(file)).toEqual(STATE);
    await expect(stat(`${file}.key`)).rejects.toThrow("ENOENT");
    expect(await skep("restore", file)).toMatchObject({ status: 0, stderr: "" });
    expect(restored).toEqual([STATE]);
  },
);

test("a swarm with secrets is saved encrypted, and restored with the key next to the file", async () => {
  hasSecrets = "true";
  const file = join(folder, "encrypted");
  const { stdout } = await skep("backup", file);
  expect(stdout).toContain(`Keep ${file}.key in another place`);
  expect((await readFile(file)).includes("hidden")).toBe(false);
  expect((await stat(`${file}.key`)).mode & 0o777).toBe(0o600);
  expect(await skep("restore", file)).toMatchObject({ status: 0, stderr: "" });
  expect(restored).toEqual([STATE]);

  const mistaken = await skep("restore", "--passphrase-file", "/pass", file);
  expect(mistaken.stderr).toBe(`${file} is encrypted with a key file, not with a passphrase\n`);
  const key = join(folder, "elsewhere.key");
  await writeFile(key, await readFile(`${file}.key`));
  await rm(`${file}.key`);
  const missing = await skep("restore", file);
  expect(missing.status).toBe(1);
  expect(missing.stderr).toMatch(
    /is encrypted with key [0-9a-f]{16}, but .*encrypted\.key: no such file or directory: name its key file with --key-file\n$/,
  );
  expect(restored).toHaveLength(1);
  await skep("restore", "--key-file", key, file);
  expect(restored).toEqual([STATE, STATE]);
});

test("one key file serves for many backups, also of a swarm without secrets", async () => {
  hasSecrets = "false";
  const key = join(folder, "all.key");
  const files = [join(folder, "monday"), join(folder, "tuesday")];
  for (const file of files) await skep("backup", "--key-file", key, file);
  const [monday, tuesday] = await Promise.all(files.map((file) => readFile(file)));
  expect(monday!.subarray(12, 20)).toEqual(tuesday!.subarray(12, 20));
  expect(monday!.subarray(20)).not.toEqual(tuesday!.subarray(20));
  for (const file of files) await skep("restore", "--key-file", key, file);
  expect(restored).toEqual([STATE, STATE]);

  const other = join(folder, "other.key");
  await skep("backup", "--key-file", other, join(folder, "wednesday"));
  const { stderr } = await skep("restore", "--key-file", other, files[0]!);
  expect(stderr).toMatch(/^\S+monday is encrypted with key \S+, which is not in \S+other\.key: /);
});

test("an incomplete encrypted backup is not restored", async () => {
  hasSecrets = "true";
  const file = join(folder, "incomplete");
  await skep("backup", file);
  const bytes = await readFile(file);
  await writeFile(file, bytes.subarray(0, bytes.length - 32));
  const { status, stderr } = await skep("restore", file);
  expect(status).toBe(1);
  expect(stderr).toContain("the encrypted file is incomplete or was altered");
  expect(restored).toEqual([]);
});

test("a key file that cannot be created or read is an error for the user", async () => {
  hasSecrets = "true";
  const file = join(folder, "no-key");
  const { status, stderr } = await skep("backup", "--key-file", join(folder, "none", "k"), file);
  expect([status, stderr]).toEqual([1, `${folder}/none/k: no such file or directory\n`]);
  await writeFile(join(folder, "bad.key"), "{}");
  const bad = await skep("backup", "--key-file", join(folder, "bad.key"), file);
  expect(bad.stderr).toBe(`${folder}/bad.key is not an intact key file: restore it from a copy\n`);
  await expect(stat(file)).rejects.toThrow("ENOENT");
});

test("a passphrase takes the place of a key file", async () => {
  hasSecrets = "true";
  unlockKey = "SWMKEY-1-x";
  const file = join(folder, "with-passphrase");
  const { stdout } = await skep("backup", "--passphrase-file", "/pass", file);
  expect(stdout).toContain("Do not forget the passphrase: without it,");
  expect((await readFile(file)).includes("hidden")).toBe(false);
  await expect(stat(`${file}.key`)).rejects.toThrow("ENOENT");

  const wrong = await skep("restore", "--passphrase-file", "/other", file);
  expect([wrong.status, wrong.stderr]).toEqual([1, `this is not the passphrase of ${file}\n`]);
  const unasked = await skep("restore", file);
  expect(unasked.stderr).toContain("is encrypted with a passphrase: name the file that has it");
  expect(restored).toEqual([]);
  const restoring = await skep("restore", "--passphrase-file", "/pass", file);
  expect(restoring.stdout).toContain("\n    SWMKEY-1-x\n");
  const answers = { [`Passphrase of ${file} (hidden)`]: "correct horse", [QUESTION]: "y" };
  await runWith({ answers }, ["restore", file]);
  expect(restored).toEqual([STATE, STATE]);
});

test.each([
  [["--passphrase-file", "/empty"], "the passphrase in /empty is empty\n"],
  [["--passphrase-file", "/two"], "/two has more than one line: it must be a passphrase\n"],
  [["--passphrase-file", ""], "cannot read : no such file\n"],
  [["--passphrase-file", "/none"], "cannot read /none: no such file\n"],
  [
    ["--passphrase-file", "/pass", "--key-file", "k"],
    "--key-file and --passphrase-file are mutually exclusive\n",
  ],
])("backup %j is refused", async (flags, message) => {
  const file = join(folder, "refused");
  expect((await skep("backup", ...flags, file)).stderr).toBe(message);
  await expect(stat(file)).rejects.toThrow("ENOENT");
});

test("- is the standard stream, for the backup and for its key", async () => {
  hasSecrets = "false";
  expect(await skep("backup", "-")).toMatchObject({ status: 0, stdout: STATE.toString() });
  expect((await runWith({ input: STATE }, ["restore", "-"])).status).toBe(0);
  await expect(stat("-")).rejects.toThrow("ENOENT");

  hasSecrets = "true";
  expect((await skep("backup", "-")).stderr).toContain("add --key-file or --passphrase-file");
  const [first, second] = [join(folder, "piped-1"), join(folder, "piped-2")];
  await skep("backup", first);
  const files = { "-": await readFile(`${first}.key`) };
  expect((await runWith({ files }, ["backup", "--key-file", "-", second])).status).toBe(0);
  expect((await runWith({ files }, ["restore", "--key-file", "-", second])).status).toBe(0);
  const input = await readFile(second);
  await runWith({ input }, ["restore", "--key-file", `${first}.key`, "-"]);
  expect(restored).toEqual([STATE, STATE, STATE]);
});

test("a restore says what it cannot know before it acts, and asks in a terminal", async () => {
  const file = join(folder, "asked");
  await writeFile(file, STATE);
  for (const source of [[file], ["s3:host/bucket", "--password-file=/pass"]]) {
    const declined = await runWith({ answers: { [QUESTION]: "n" } }, ["restore", ...source]);
    expect(declined).toMatchObject({ status: 1, stderr: "Nothing was changed.\n" });
    expect(declined.stdout).toContain("(3 days ago). It knows these hosts: host1, host2.");
    expect(declined.stdout).toContain("cannot wait for a host that joined after the backup");
  }
  expect(restored).toEqual([]);

  const { stdout } = await runWith({ answers: {} }, ["restore", "--yes", file]);
  expect(stdout).toMatch(/joined after the backup.*Swarm restored/s);
  const answers = { [QUESTION]: "y" };
  await runWith({ answers }, ["restore", "s3:host/bucket", "--password-file=/pass"]);
  expect(JSON.parse(String(restored[1]))).toMatchObject({ Snapshot: "0123456789" });
});

test("a restore lists the clients that have access", async () => {
  const { stdout } = await runWith({ input: STATE }, ["restore", "-"]);
  expect(stdout).toContain("after the backup:\n  deploy (operator, aaaaaaaaaaaa)\nRemove those");
});

test.each(["horse", "horse\n", "\uFEFFhorse\r\n", "horse \t\r\n \r\n"])(
  "a repository is opened with the password in %j",
  async (password) => {
    const files = { "/password": password, "/env": "export KEY='a b'\r\n" };
    const flags = ["--password-file=/password", "--env-file=/env", "--at=Jan 31 2026 10am UTC"];
    await runWith({ files }, ["restore", "s3:host/bucket", ...flags]);
    expect(JSON.parse(String(restored))).toEqual({
      Repository: "s3:host/bucket",
      Password: "horse",
      Env: ["KEY=a b"],
      Until: "2026-01-31T10:00:00.000Z",
    });
  },
);

test.each([
  ["a repository needs --password-file", []],
  ["is empty", ["--password-file=/empty"]],
  ["mutually exclusive", ["--password-file=/pass", "--id=1", "--at=1h"]],
  ["not for a repository", ["--password-file=/pass", "--key-file=/pass"]],
])("a restore from a repository is refused: %s", async (cause, flags) => {
  expect((await skep("restore", "s3:host/bucket", ...flags)).stderr).toContain(cause);
  expect(restored).toEqual([]);
});
