/** `skep secret ls`, `skep config ls`. */
import type { Config } from "../../../shared/docker-api/config.js";
import type { Secret } from "../../../shared/docker-api/secret.js";
import { type Command, defineCommand, NO_ARGUMENTS } from "../../command.js";
import { filter, filterQuery } from "../../flags/filter.js";
import type { FlagSet } from "../../flags/flag.js";
import { toggle } from "../../flags/numbers.js";
import { compareNaturally, humanDuration } from "../../output/human.js";
import { LIST_FORMAT_FLAG, printList } from "../../output/list-format.js";
import type { ListView } from "../../output/table.js";

interface FileRow {
  readonly file: Secret & Config;
  readonly wallMs: number;
}

const FIELDS: ListView<FileRow>["fields"] = {
  ID: { header: "ID", of: ({ file }) => file.ID },
  Name: { header: "NAME", of: ({ file }) => file.Spec.Name ?? "" },
  CreatedAt: { header: "CREATED", of: ({ file, wallMs }) => ago(file.CreatedAt, wallMs) },
  UpdatedAt: { header: "UPDATED", of: ({ file, wallMs }) => ago(file.UpdatedAt, wallMs) },
  Labels: { header: "LABELS", of: ({ file }) => labelsOf(file) },
};

const VIEWS: Readonly<Record<"secret" | "config", ListView<FileRow>>> = {
  config: { fields: FIELDS, columns: ["ID", "Name", "CreatedAt", "UpdatedAt"] },
  secret: {
    fields: {
      ...FIELDS,
      Driver: { header: "DRIVER", of: ({ file }) => file.Spec.Driver?.Name ?? "" },
    },
    columns: ["ID", "Name", "Driver", "CreatedAt", "UpdatedAt"],
  },
};

const FLAGS = {
  filter: filter(),
  format: LIST_FORMAT_FLAG,
  quiet: toggle("Only display IDs", { short: "q" }),
} satisfies FlagSet;

export function listCommand(kind: "secret" | "config"): Command {
  return defineCommand({
    name: "ls",
    aliases: ["list"],
    summary: `List ${kind}s`,
    synopsis: "[OPTIONS]",
    arguments: NO_ARGUMENTS,
    flags: FLAGS,
    async run({ client, clock, stdout }, { flags }) {
      const query = { filters: filterQuery(flags.filter ?? {}) };
      const files = await client.request(`GET /${kind}s`, { query });
      const rows = files
        .map((file) => ({ file, wallMs: clock.wallMs() }))
        .toSorted((a, b) => compareNaturally(a.file.Spec.Name ?? "", b.file.Spec.Name ?? ""));
      const ids = flags.quiet === true ? "only" : "with-columns";
      await printList(stdout, VIEWS[kind], rows, { format: flags.format, ids });
    },
  });
}

function ago(timestamp: string, wallMs: number): string {
  return `${humanDuration(wallMs - Date.parse(timestamp))} ago`;
}

function labelsOf({ Spec: { Labels: labels = {} } }: Secret & Config): string {
  return Object.entries(labels)
    .map(([key, value]) => `${key}=${value}`)
    .toSorted()
    .join(",");
}
