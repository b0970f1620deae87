/** Builds restic's command lines, with the repository and its credentials in the environment. */
import { FailedPreconditionError } from "../../../../shared/errors/cluster-error.js";
import type { ContainerCommand } from "../../../dispatcher/node-access/tunnels/container-commands.js";
import { repositoryInHelper, type TemporaryFiles } from "./core/helper-templates.js";
import type { Repository } from "./repository.js";

/** `/dev/shm` is in memory, and belongs to this container alone. */
export const CREDENTIAL_FILES = {
  sshKey: "/dev/shm/key",
  knownHosts: "/dev/shm/hosts",
  caCerts: "/dev/shm/ca",
};
const SSH_ARGS = `-i ${CREDENTIAL_FILES.sshKey} -o UserKnownHostsFile=${CREDENTIAL_FILES.knownHosts} -o StrictHostKeyChecking=yes -o BatchMode=yes -o ServerAliveInterval=15`;

export function resticCommand(
  {
    repository,
    temporaryFiles,
  }: { readonly repository: Repository; readonly temporaryFiles: TemporaryFiles },
  args: readonly string[],
  password: string,
): ContainerCommand {
  const { caCerts, env, nodeKey, settings } = repository;
  // Other kinds of storage ignore the option.
  const command = ["restic", `--option=sftp.args=${SSH_ARGS}`, ...args];
  if (temporaryFiles === "memory") command.push("--no-cache");
  return {
    title: `restic ${args[0] ?? ""}`,
    command,
    credentials: [...env.flatMap(credentialsIn), nodeKey],
    env: [
      ...env,
      ...(caCerts === "" ? [] : [`RESTIC_CACERT=${CREDENTIAL_FILES.caCerts}`]),
      `RESTIC_REPOSITORY=${repositoryInHelper(settings)}`,
      `RESTIC_PASSWORD=${password}`,
      "RESTIC_CACHE_DIR=/tmp/restic",
      "TZ=UTC",
    ],
  };
}

export function timeFlag(atMs: number): string {
  const [date = "", time = ""] = new Date(atMs).toISOString().split(/[T.]/);
  return `--time=${date} ${time}`;
}

/** The id of the snapshot that the output of `restic backup` names. */
export function savedId(output: string): string {
  const [, id] = /^snapshot ([\da-f]{8,}) saved$/m.exec(output) ?? [];
  if (id !== undefined) return id;
  throw new FailedPreconditionError("restic has named no snapshot: check its image");
}

/**
 * Errors quote URLs, in which a token is escaped and the parameters of a signature have any order. Values
 * of fewer than 8 characters are not masked, because they would also match restic's own words.
 */
function credentialsIn(variable: string): readonly string[] {
  const [, name = "", value = ""] = /^(\w+)=(.{8,})/s.exec(variable) ?? [];
  if (!/KEY|PASSWORD|SAS|SECRET|TOKEN/i.test(name)) return [];
  const signature = /\bsig=[^&]+/.exec(value) ?? [];
  return [value, encodeURIComponent(value), ...signature];
}
