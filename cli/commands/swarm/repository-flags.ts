/** The flags that open a restic repository, for `backup setup` and `swarm restore`. */
import type { RepositoryRequest } from "../../../shared/docker-api/backups.js";
import { DEFAULT_RESTIC_IMAGE } from "../../../shared/model/backup.js";
import type { CommandContext } from "../../context.js";
import { type Flag, type FlagSet, type FlagValues, text } from "../../flags/flag.js";
import { omitUndefined } from "../../omit-undefined.js";
import { readEnvFile } from "../../stacks/read-env-file.js";
import { readPassphrase } from "./backup-key.js";

const file = (summary: string): Flag<string> => text(summary, { completion: { kind: "files" } });

export const REPOSITORY_FLAGS = {
  cacert: file("PEM file with the authorities of the repository's server"),
  "env-file": file("File with restic's variables for the storage, such as AWS_ACCESS_KEY_ID"),
  image: text(`Image with restic (default ${DEFAULT_RESTIC_IMAGE})`),
  "known-hosts": file("File with the key of the SFTP server, from ssh-keyscan"),
  "password-file": file("File with the password of the repository (- for the standard input)"),
  "ssh-key": file("File with the private key for SFTP, without a passphrase"),
} satisfies FlagSet;

/** @throws UsageError, BadValueError */
export function readRepositoryFlags(
  context: CommandContext,
  flags: FlagValues<typeof REPOSITORY_FLAGS>,
): RepositoryRequest {
  const read = (path: string | undefined): string | undefined => path && context.readText(path);
  const passwordFile = flags["password-file"];
  const envFile = flags["env-file"];
  return omitUndefined({
    Password: passwordFile === undefined ? undefined : readPassword(context, passwordFile),
    Env: envFile === undefined ? undefined : readVariables(context, envFile),
    SSHKey: read(flags["ssh-key"]),
    KnownHosts: read(flags["known-hosts"]),
    CACerts: read(flags.cacert),
    Image: flags.image,
  });
}

/** Drops the white space around the password, as restic does when it reads the same file. */
export function readPassword(context: CommandContext, path: string): string {
  return readPassphrase({ readText: (name) => context.readText(name).trim() }, path);
}

function readVariables(context: CommandContext, path: string): string[] {
  if (path === "") return [];
  return [...readEnvFile(context, path, "literal")].map((entry) => entry.join("="));
}
