import { expect, test } from "vitest";

import { backupPolicyOf, backupSettingsOf, parseBackupPolicy } from "./backup-policy.js";

test("labels are grouped by volume, whose name may have dots", () => {
  const labels = {
    "skep.backup.a.b.keep": "3",
    "skep.backup.a.b.stop": "true",
    "skep.backup.c.keep": "all",
    other: "",
  };
  expect([...backupSettingsOf(labels)]).toEqual([
    ["a.b", { keep: "3", stop: "true" }],
    ["c", { keep: "all" }],
  ]);
  expect(backupPolicyOf(labels, "a.b")).toMatchObject({ keep: ["--keep-last=3"], stopMs: 900_000 });
  expect(backupPolicyOf(labels, "c")?.keep).toEqual([]);
  expect(backupPolicyOf(labels, "a")).toBeUndefined();
});

test("the time zone applies to both schedules, and empty settings are absent", () => {
  const settings = {
    schedule: "30 2 * * *",
    verify: "@weekly",
    timezone: "Europe/Berlin",
    dump: "",
    stop: "false",
  };
  expect(
    parseBackupPolicy({ ...settings, keep: "7 daily,4  weekly", recover_after: "10m" }),
  ).toEqual({
    schedule: { expression: "30 2 * * *", timeZone: "Europe/Berlin" },
    verify: { expression: "@weekly", timeZone: "Europe/Berlin" },
    keep: ["--keep-daily=7", "--keep-weekly=4"],
    recoverAfterMs: 600_000,
    timeoutMs: 12 * 3_600_000,
  });
});

test("a preset has commands and schedules, and the policy's own settings take precedence", () => {
  expect(parseBackupPolicy({ preset: "postgres", schedule: "" })).toMatchObject({
    schedule: { expression: "@daily" },
    verify: { expression: "0 5 * * 0" },
    dump: expect.stringContaining("pg_dumpall"),
    load: expect.stringContaining("psql"),
  });
  expect(parseBackupPolicy({ preset: "mysql", schedule: "@hourly", check: "own" })).toMatchObject({
    schedule: { expression: "@hourly" },
    dump: expect.stringContaining("mysqldump"),
    check: "own",
  });
});

test.each<[Record<string, string>, string]>([
  [{ shedule: "@daily" }, 'there is no setting "shedule"'],
  [{ schedule: "daily" }, 'invalid schedule "daily"'],
  [{ timezone: "Mars/Olympus" }, "unknown time zone"],
  [{ keep: "0" }, "keep: must be"],
  [{ keep: "7 days" }, "keep: must be"],
  [{ keep: "7 daily, 3 daily" }, "each at most once"],
  [{ dump: "pg_dump" }, "dump needs load"],
  [{ dump: "a", load: "b", stop: "true" }, "cannot be used with stop"],
  [{ preset: "oracle" }, 'preset: must be postgres, mariadb or mysql, not "oracle"'],
  [{ preset: "mysql", dump: "a" }, "replace both, or neither"],
  [{ preset: "mysql", stop: "true" }, "a preset dumps the running database"],
  [{ preset: "mysql", replicated: "true" }, "a preset is for a single server"],
  [{ stop: "maybe" }, "stop: must be true, false or a duration"],
  [{ recover_after: "10" }, "recover_after: must be a duration"],
  [{ timeout: "9999h" }, "timeout: must be a duration"],
])("%j is refused", (settings, message) => {
  expect(() => parseBackupPolicy(settings)).toThrow(message);
});
