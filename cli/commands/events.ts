/** `skep events`: the events of the swarm and of this host. */
import { defineCommand, NO_ARGUMENTS } from "../command.js";
import { isStillRead, printLine } from "../context.js";
import { words } from "../flags/completion-sources.js";
import { filter, filterQuery } from "../flags/filter.js";
import { type FlagSet, text } from "../flags/flag.js";
import { unixTime } from "../flags/unix-time.js";
import { eventFormatter } from "../output/event-line.js";
import { INSPECT_FLAGS } from "../output/inspect.js";

const TYPES = [
  "audit",
  "backup",
  "job",
  "certificate",
  "route",
  "release",
  "problem",
  "config",
  "container",
  "image",
  "network",
  "node",
  "secret",
  "service",
  "task",
  "volume",
];
const SCOPES = ["local", "swarm"];
const ACTIONS = ["create", "failed", "healthy", "moved", "pending", "remove", "started", "update"];

/** Completion offers these filters, which are the same in every cluster. */
const FILTERS = [
  ...TYPES.map((type) => `type=${type}`),
  ...SCOPES.map((scope) => `scope=${scope}`),
  ...ACTIONS.map((action) => `event=${action}`),
];

const FLAGS = {
  filter: filter({ completion: words(...FILTERS) }),
  format: text(INSPECT_FLAGS.format.summary),
  since: text("Show all events created since timestamp"),
  until: text("Stream events until this timestamp"),
} satisfies FlagSet;

export const eventsCommand = defineCommand({
  name: "events",
  summary: "Show the events of the swarm and of this host as they occur",
  synopsis: "[OPTIONS]",
  arguments: NO_ARGUMENTS,
  flags: FLAGS,
  async run({ client, clock, stdout }, { flags }) {
    const lineOf = await eventFormatter(flags.format);
    const since = await unixTime("since", flags.since, clock.wallMs());
    const until = await unixTime("until", flags.until, clock.wallMs());
    const query = { since, until, filters: filterQuery(flags.filter ?? {}) };
    for await (const json of await client.lines("GET /events", { query })) {
      printLine(stdout, lineOf(json));
      if (!(await isStillRead(stdout))) return;
    }
  },
});
