/** The settings of a volume's backup policy. */
import { HOUR_MS, MINUTE_MS } from "../../../core/time.js";
import { PRESET_NAMES } from "../../backup-presets.js";
import { group, VOLUME } from "../setting.js";
import { anyText, BOOLEAN, durationUpTo, oneOf, type Syntax } from "../syntax.js";
import { CRON, TIME_ZONE } from "./schedule.js";

export const DEFAULT_KEEP = "10 last, 7 daily, 4 weekly, 12 monthly";
const KEEP_RULE = /^([1-9]\d{0,5})(?:\s+(last|hourly|daily|weekly|monthly|yearly))?$/;

/** The rules are parsed to flags of `restic forget`. There are none if all backups are kept. */
const RETENTION: Syntax<readonly string[]> = {
  expected:
    'all, a number, or rules such as "7 daily, 4 weekly" with last, hourly, daily, weekly, monthly and yearly, each at most once',
  parse(text) {
    const flags = new Map<string, string>();
    for (const rule of text === "all" ? [] : text.split(",")) {
      const [, count, period = "last"] = KEEP_RULE.exec(rule.trim()) ?? [];
      if (count === undefined || flags.has(period)) return undefined;
      flags.set(period, `--keep-${period}=${count}`);
    }
    return [...flags.values()];
  },
};

/** Timers hold no more than 24 days. */
const TIME_LIMIT = durationUpTo(500 * HOUR_MS, "a duration from 1s to 500h, such as 10m");

/** The default is enough to copy some tens of gigabytes on one disk. */
const DEFAULT_STOP_MS = 15 * MINUTE_MS;

/** How long the services may be stopped, in milliseconds; 0 for `false`. */
const STOP_LIMIT: Syntax<number> = {
  expected: `true, false or ${TIME_LIMIT.expected}`,
  notation: "boolean-or-text",
  parse(text) {
    if (text === "true") return DEFAULT_STOP_MS;
    if (text === "false") return 0;
    return TIME_LIMIT.parse(text);
  },
};

const COMMAND: Syntax<string> = { ...anyText("a shell command"), mayHoldSecret: true };

export const BACKUP = group(
  {
    title: "Backups",
    page: "guides/backups.md",
    place: "service",
    labelPrefix: `skep.backup.${VOLUME}`,
    // A policy without settings needs a label, too.
    compose: { section: "volume", key: "x-backup", implied: { schedule: "" }, short: "preset" },
    unknown: "refused",
    emptyIsAbsent: true,
    isTrimmed: true,
  },
  {
    preset: {
      summary:
        "The commands for the official image of this database, with a daily backup and a weekly verification",
      syntax: oneOf(...PRESET_NAMES),
      role: "operator",
    },
    schedule: { summary: "When backups are taken", syntax: CRON, role: "operator" },
    timezone: { summary: 'Time zone of schedules (default "UTC")', ...TIME_ZONE, role: "operator" },
    keep: {
      summary: "Delete all backups but these",
      syntax: RETENTION,
      default: DEFAULT_KEEP,
      role: "admin",
    },
    dump: { summary: "Writes a consistent copy to its output", syntax: COMMAND, role: "operator" },
    load: { summary: "Reads such a copy from its input", syntax: COMMAND, role: "operator" },
    replicated: {
      summary:
        "The service's tasks replicate the data, so one dump stands for all of their volumes",
      syntax: BOOLEAN,
      role: "admin",
    },
    stop: { summary: "Stop the services for a copy", syntax: STOP_LIMIT, role: "operator" },
    check: { summary: "Tests a restored copy", syntax: COMMAND, role: "operator" },
    verify: { summary: "When the last backup is verified", syntax: CRON, role: "operator" },
    archive: {
      summary: "Keeps a log of the replicated data, from which any point in time can be restored",
      syntax: COMMAND,
      role: "operator",
    },
    archive_secret: {
      summary: "The target of the secret that gets the address and the credentials of the archive",
      syntax: anyText("the name of a file in /run/secrets"),
      role: "operator",
    },
    recover_after: {
      summary: "Restore the volume on another node once its own has been down for this time",
      syntax: TIME_LIMIT,
      role: "admin",
    },
    timeout: {
      summary: "Cancel a backup, a restore or a verification after this time",
      syntax: TIME_LIMIT,
      default: "12h",
      role: "admin",
    },
  },
);
