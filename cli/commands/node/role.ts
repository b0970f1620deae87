/** `skep node promote` and `skep node demote`: change the role of nodes. */
import { AT_LEAST_ONE_ARGUMENT, type Command, defineCommand } from "../../command.js";
import { printLine } from "../../context.js";
import { namesOf } from "../../flags/completion-sources.js";
import { updateNode } from "../../operations/update-node.js";

interface RoleChange {
  readonly name: string;
  readonly summary: string;
  readonly role: "manager" | "worker";
  readonly done: (reference: string) => string;
}

export const promoteCommand = roleCommand({
  name: "promote",
  summary: "Promote one or more nodes to manager in the swarm",
  role: "manager",
  done: (reference) => `Node ${reference} promoted to a manager in the swarm.`,
});

export const demoteCommand = roleCommand({
  name: "demote",
  summary: "Demote one or more nodes from manager in the swarm",
  role: "worker",
  done: (reference) => `Manager ${reference} demoted in the swarm.`,
});

function roleCommand({ name, summary, role, done }: RoleChange): Command {
  return defineCommand({
    name,
    summary,
    synopsis: "NODE [NODE...]",
    arguments: AT_LEAST_ONE_ARGUMENT,
    completion: namesOf("node"),
    flags: {},
    async run({ client, stdout }, { args }) {
      // Nodes change one at a time, and a failure ends the loop, because each changes the Raft
      // quorum.
      for (const reference of args) {
        const outcome = await updateNode(client, reference, (node) => {
          if (node.Spec.Role !== role) return { ...node.Spec, Role: role };
          printLine(stdout, `Node ${node.ID} is already a ${role}.`);
          return undefined;
        });
        if (outcome === "updated") printLine(stdout, done(reference));
      }
    },
  });
}
