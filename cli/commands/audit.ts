/** `skep audit`: who changed what, when and from where. */
import { SECOND_MS } from "../../shared/core/time.js";
import type { ShownAuditEntry } from "../../shared/docker-api/audit.js";
import { defineCommand, NO_ARGUMENTS } from "../command.js";
import { type FlagSet, text } from "../flags/flag.js";
import { unixTime } from "../flags/unix-time.js";
import { ellipsis } from "../output/human.js";
import { LIST_FORMAT_FLAG, printList } from "../output/list-format.js";
import type { ListView } from "../output/table.js";

/** Keeps a row on one line of most terminals. */
const FIELDS_WIDTH = 50;

/** A shorter text would match the beginning of unrelated ids. */
const ID_PREFIX_MIN = 3;

const FLAGS = {
  format: LIST_FORMAT_FLAG,
  object: text("Only entries about this object: a type such as service, a name, or an ID"),
  since: text("Only entries since this time, such as 2h or 2026-01-31"),
  until: text("Only entries before this time"),
  user: text("Only entries of this user"),
} satisfies FlagSet;

const VIEW: ListView<ShownAuditEntry> = {
  fields: {
    Time: { header: "TIME", of: ({ Time }) => Time },
    User: { header: "USER", of: ({ User }) => User },
    Role: { header: "ROLE", of: ({ Role }) => Role },
    Address: { header: "FROM", of: ({ Address }) => Address },
    Agent: { header: "CLIENT", of: ({ Agent }) => Agent },
    Action: { header: "ACTION", of: ({ Action }) => Action },
    ID: { header: "ID", of: ({ Object: { ID } }) => ID },
    Object: { header: "OBJECT", of: objectOf },
    Fields: { header: "FIELDS", of: ({ Fields }) => Fields.join(", ") },
    Outcome: { header: "OUTCOME", of: outcomeOf },
  },
  columns: [
    { header: "TIME", of: ({ Time }) => Time.replace("T", " ").replace(/\..*/, "") },
    "User",
    "Address",
    "Action",
    "Object",
    "Outcome",
    {
      header: "FIELDS",
      of: ({ Fields }) => ellipsis(Fields.map(lastPart).join(", "), FIELDS_WIDTH),
    },
  ],
};

export const auditCommand = defineCommand({
  name: "audit",
  summary: "Show who changed what, when and from where",
  synopsis: "[OPTIONS]",
  arguments: NO_ARGUMENTS,
  flags: FLAGS,
  async run({ client, clock, stdout }, { flags }) {
    const { format, object, since, until, user } = flags;
    const fromMs = Number((await unixTime("since", since, clock.wallMs())) ?? 0) * SECOND_MS;
    const toMs = Number((await unixTime("until", until, clock.wallMs())) ?? Infinity) * SECOND_MS;
    const all = await client.request("GET /skep/v1/audit");
    const rows = all.filter((entry) => {
      const atMs = Date.parse(entry.Time);
      const isSelected =
        atMs >= fromMs && atMs < toMs && (user === undefined || user === entry.User);
      return isSelected && (object === undefined || isAbout(entry, object));
    });
    await printList(stdout, VIEW, rows, { format, ids: "with-columns" });
  },
});

function isAbout({ Object: { ID, Name, Type } }: ShownAuditEntry, object: string): boolean {
  return (
    Type === object || Name === object || (object.length >= ID_PREFIX_MIN && ID.startsWith(object))
  );
}

function objectOf({ Object: { Name, Type } }: ShownAuditEntry): string {
  return Name === "" ? Type : `${Type} ${Name}`;
}

function outcomeOf({ Attempts, Outcome }: ShownAuditEntry): string {
  return Attempts === 1 ? Outcome : `${Outcome} (${Attempts} times)`;
}

function lastPart(field: string): string {
  return field.slice(field.lastIndexOf(".") + 1);
}
