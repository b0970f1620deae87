/** `skep swarm upgrade`: which hosts to upgrade, and what stands in the way. */
import { SKEP_VERSION } from "../../../shared/skep-version.js";
import { type HostState, upgradeState } from "../../cluster/upgrade-state.js";
import { defineCommand, NO_ARGUMENTS } from "../../command.js";
import { printLine } from "../../context.js";
import { PartialFailureError } from "../../errors.js";
import type { FlagSet } from "../../flags/flag.js";
import { toggle } from "../../flags/numbers.js";
import { printRouterWarnings } from "../../operations/routes.js";
import { unless } from "../../optional-answer.js";
import { capitalized } from "../../output/human.js";
import { LIST_FORMAT_FLAG, printList } from "../../output/list-format.js";
import type { ListView } from "../../output/table.js";

const VIEW: ListView<HostState> = {
  fields: {
    Hostname: { header: "HOSTNAME", of: ({ hostname }) => hostname },
    Role: { header: "ROLE", of: ({ role }) => capitalized(role) },
    Status: { header: "STATUS", of: ({ status }) => capitalized(status) },
    Release: { header: "RELEASE", of: ({ release }) => release },
    Upgrade: { header: "UPGRADE", of: ({ progress }) => capitalized(progress) },
  },
  columns: ["Hostname", "Role", "Status", "Release", "Upgrade"],
};

const FLAGS = {
  check: toggle("Fail if something stands in the way of upgrading the next host"),
  format: LIST_FORMAT_FLAG,
} satisfies FlagSet;

export const upgradeCommand = defineCommand({
  name: "upgrade",
  summary: "Show which hosts to upgrade next, and what stands in the way",
  synopsis: "[OPTIONS]",
  arguments: NO_ARGUMENTS,
  flags: FLAGS,
  async run({ client, stderr, stdout }, { flags }) {
    const nodes = await client.request("GET /nodes");
    const raft = await client.request("GET /skep/v1/swarm/raft");
    const { hosts, blockers } = upgradeState(nodes, raft, { Version: SKEP_VERSION });
    await printList(stdout, VIEW, hosts, { format: flags.format, ids: "with-columns" });
    if (flags.check === true && blockers.length > 0) throw new PartialFailureError(blockers);
    for (const blocker of blockers) printLine(stderr, `WARNING: ${blocker}`);
    printRouterWarnings({ stderr }, await unless("failed", client.request("GET /skep/v1/routes")));
  },
});
