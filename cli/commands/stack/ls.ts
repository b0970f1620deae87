/** `skep stack ls`: lists the stacks with their number of services. */
import { STACK_LABEL } from "../../../shared/model/stack.js";
import { defineCommand, NO_ARGUMENTS } from "../../command.js";
import { filterQuery } from "../../flags/filter.js";
import { compareNaturally } from "../../output/human.js";
import { LIST_FORMAT_FLAG, printList } from "../../output/list-format.js";
import type { ListView } from "../../output/table.js";

interface StackRow {
  readonly name: string;
  readonly services: number;
}

const VIEW: ListView<StackRow> = {
  fields: {
    Name: { header: "NAME", of: ({ name }) => name },
    Services: { header: "SERVICES", of: ({ services }) => String(services) },
  },
  columns: ["Name", "Services"],
};

export const listCommand = defineCommand({
  name: "ls",
  aliases: ["list"],
  summary: "List stacks",
  synopsis: "[OPTIONS]",
  arguments: NO_ARGUMENTS,
  flags: { format: LIST_FORMAT_FLAG },
  async run({ client, stdout }, { flags }) {
    const query = { filters: filterQuery({ label: [STACK_LABEL] }) };
    const services = await client.request("GET /services", { query });
    const counts = new Map<string, number>();
    for (const { Spec: spec } of services) {
      const stack = spec.Labels?.[STACK_LABEL] ?? "";
      counts.set(stack, (counts.get(stack) ?? 0) + 1);
    }
    const rows = [...counts].map(([name, count]) => ({ name, services: count }));
    const sorted = rows.toSorted((a, b) => compareNaturally(a.name, b.name));
    await printList(stdout, VIEW, sorted, { format: flags.format, ids: "with-columns" });
  },
});
