/**
 * `skep volume move VOLUME --to NODE`: copies a volume to another node, where its tasks start from
 * then on. The original is removed once the copy was read back and compared.
 */
import type { Node } from "../../../shared/docker-api/node-spec.js";
import type { ClusterVolume } from "../../../shared/docker-api/volume.js";
import { FailedPreconditionError } from "../../../shared/errors/cluster-error.js";
import { defineCommand, ONE_ARGUMENT } from "../../command.js";
import { printLine } from "../../context.js";
import type { Client } from "../../daemon/client.js";
import { DaemonResponseError, UsageError } from "../../errors.js";
import { namesOf } from "../../flags/completion-sources.js";
import { type FlagSet, text } from "../../flags/flag.js";
import { toggle } from "../../flags/numbers.js";
import { humanSize } from "../../output/human.js";
import { copyVolume, removeOriginal } from "./copy-volume.js";
import { untilUnused, whileStopped } from "./stop-services.js";
import { NODE_FLAG } from "./volume-arguments.js";

const FLAGS = {
  ...NODE_FLAG,
  stop: toggle("Stop the services that use the volume until it is moved"),
  to: text("Node that gets the volume", { completion: namesOf("node") }),
} satisfies FlagSet;

interface Move {
  readonly volume: ClusterVolume;
  readonly target: { readonly id: string; readonly hostname: string };
}

export const moveCommand = defineCommand({
  name: "move",
  summary: "Move a volume to another node, and with it the tasks that use it",
  synopsis: "[OPTIONS] --to NODE VOLUME",
  arguments: ONE_ARGUMENT,
  completion: namesOf("volume"),
  flags: FLAGS,
  async run(context, { flags, args: [name = ""] }) {
    const { client, stdout } = context;
    if (flags.to === undefined) throw new UsageError("--to is required: the node for the volume");
    const nodes = { from: flags.node, to: flags.to };
    let move = await findMove(client, name, nodes);
    if (move.volume.Stopping === true && flags.stop !== true) {
      printLine(stdout, `waiting for ${move.volume.Tasks.join(", ")} to stop`);
      await untilUnused(context, move.volume, "stopping");
      move = await findMove(client, name, nodes);
    }
    const { volume, target } = move;
    const act = async (): Promise<void> => {
      const bytes = await moveVolume(client, move);
      const route = `from ${volume.Hostname} to ${target.hostname}`;
      printLine(stdout, `volume ${name} moved ${route}: ${humanSize(bytes)}, compared`);
    };
    if (volume.Tasks.length === 0) {
      await act();
      return;
    }
    if (flags.stop !== true) {
      const users = volume.Tasks.join(", ");
      throw new UsageError(
        `volume ${name} on ${volume.Hostname} is in use by ${users}: stop it first, or add --stop to stop its service until the volume is moved`,
      );
    }
    const services = new Set(volume.Tasks.map((task) => task.slice(0, task.lastIndexOf("."))));
    await whileStopped(context, [...services], volume, act);
  },
});

/** @throws UsageError */
async function findMove(
  client: Client,
  name: string,
  nodes: { readonly from: string | undefined; readonly to: string },
): Promise<Move> {
  const nodeOf = (reference: string): Promise<Node> =>
    client.request("GET /nodes/:id", { id: reference });
  const [all, to, from] = await Promise.all([
    client.request("GET /skep/v1/volumes"),
    nodeOf(nodes.to),
    nodes.from === undefined ? undefined : nodeOf(nodes.from),
  ]);
  const found = all.filter((one) => one.Name === name);
  const target = { id: to.ID, hostname: to.Description.Hostname ?? to.ID };
  if (found.some(({ NodeID }) => NodeID === target.id)) {
    const remove = `skep volume rm --node ${target.hostname} ${name}`;
    throw new UsageError(`${target.hostname} has a volume ${name} already (remove it: ${remove})`);
  }
  const [volume, ...others] = found.filter(
    ({ NodeID }) => from === undefined || from.ID === NodeID,
  );
  if (volume === undefined) throw new UsageError(`volume ${name} not found`);
  if (others.length === 0) return { volume, target };
  const hosts = found.map(({ Hostname }) => Hostname).join(", ");
  throw new UsageError(
    `${found.length} nodes have a volume ${name}: choose with --node (${hosts})`,
  );
}

/** @returns the size of its files */
async function moveVolume(client: Client, { volume, target }: Move): Promise<number> {
  await copyVolume(client, volume, target.id);
  try {
    return await removeOriginal(client, volume, target.id);
  } catch (error) {
    const isRefused = error instanceof FailedPreconditionError || isRefusal(error);
    // Without an answer, the original may be gone: the copy must stay.
    if (!isRefused) {
      throw new FailedPreconditionError(
        `${(error as Error).message}\n${target.hostname} has a copy now: see "skep volume ls", and remove the one that is not needed`,
        { cause: error },
      );
    }
    await client.request("DELETE /skep/v1/volumes/:id", {
      id: volume.Name,
      query: { node: target.id },
    });
    throw error;
  }
}

/** An original that is not found was removed by another move, which has relied on this copy. */
function isRefusal(error: unknown): boolean {
  return error instanceof DaemonResponseError && error.httpStatus < 500 && error.httpStatus !== 404;
}
