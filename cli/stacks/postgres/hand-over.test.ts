// The recipe's `db-hand-over` in a real shell. Functions stand in for the disks, Patroni and the other members.
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";

import { expect, test } from "vitest";

const PROGRAM = readFileSync(
  new URL("../../../deploy/recipes/postgres/programs/db-hand-over", import.meta.url),
  "utf8",
).replace("/run/secrets/db_admin_password", "/dev/null");

const STAND_INS = `
HOSTNAME=db-1 DB_NETWORK=pg PGDATA=/dev/null
read -ra primary_mib <<< "$PRIMARY_MIB"
read -ra standby_mib <<< "$STANDBY_MIB"
sleep() { free_mib=\${primary_mib[look++]}; [[ $free_mib ]]; }
stat() { echo "$free_mib 1048576 0 0"; }
jq() { echo patroni; }
grep() { if [[ $* == *postmaster.pid ]]; then [[ $SERVER == stopping ]]; else command grep "$@"; fi; }
pg_controldata() { echo "Database cluster state:               $DATA"; }
pg_ctl() { echo "pg_ctl $*"; }
timeout() { "\${@:2}"; }
wget() {
  [[ $* != */switchover ]] || echo "asks for a switchover"
  [[ $* != *"$NOT_STREAMING.pg:8008/quorum" ]]
}
psql() {
  [[ $* =~ --host=db-([23]).*"program 'db-hand-over has-room'" ]] || return
  (free_mib=\${standby_mib[BASH_REMATCH[1] - 2]}; set -- has-room; eval "$PROGRAM")
}
`;

interface Members {
  /** The free MiB of the primary at each look. The program ends after the last. */
  readonly primary: readonly number[];
  readonly standbys: readonly [number, number];
  readonly notStreaming?: string;
  /** The states in the primary's `postmaster.pid` and control file. */
  readonly server?: "ready" | "starting" | "stopping";
  readonly data?: string;
}

function outputOf(members: Members): string {
  const {
    data = "in production",
    notStreaming = "none",
    primary,
    server = "ready",
    standbys,
  } = members;
  const env = {
    PATH: process.env["PATH"],
    PROGRAM,
    PRIMARY_MIB: primary.join(" "),
    STANDBY_MIB: standbys.join(" "),
    NOT_STREAMING: notStreaming,
    SERVER: server,
    DATA: data,
  };
  const script = `${STAND_INS}\neval "$PROGRAM"\ntrue`;
  return execFileSync("bash", ["--norc", "-c", script], { env, encoding: "utf8" });
}

const handsOver = (members: Members) => outputOf(members).includes("asks for a switchover");

const FULL = [30, 30, 30];

test("a primary with a full disk hands over if both standbys have room", () => {
  expect(handsOver({ primary: FULL, standbys: [200, 200] })).toBe(true);
});

test.each<[string, Members]>([
  ["the first standby lacks room", { primary: FULL, standbys: [100, 200] }],
  ["the second standby lacks room", { primary: FULL, standbys: [200, 100] }],
  ["a standby does not stream", { primary: FULL, standbys: [200, 200], notStreaming: "db-3" }],
  ["its disk is full only for moments", { primary: [30, 30, 100, 30, 30], standbys: [200, 200] }],
])("a primary keeps its role if %s", (_, members) => {
  expect(handsOver(members)).toBe(false);
});

const ROOM = [200, 200, 200];

test.each([
  ["on a full disk", FULL, "stopping", "in production", true],
  [
    "during a crash recovery, although the disk has room again",
    ROOM,
    "stopping",
    "in crash recovery",
    true,
  ],
  ["that writes its checkpoint", ROOM, "stopping", "shutting down", false],
  ["that has not begun, during a crash recovery", ROOM, "starting", "in crash recovery", false],
] as const)("a shutdown %s is made immediate or not", (_, primary, server, data, isImmediate) => {
  const output = outputOf({ primary, standbys: [200, 200], server, data });
  expect(output.includes("--mode=immediate")).toBe(isImmediate);
});
