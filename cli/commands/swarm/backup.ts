/** `skep swarm backup FILE`: writes the complete state of the swarm to a file. */
import { BACKUP_SECRETS_HEADER } from "../../../shared/docker-api/raft-report.js";
import { encryptStream } from "../../../shared/encryption/encrypted-stream.js";
import { keyOfPassphrase, newScryptParameters } from "../../../shared/encryption/passphrase-key.js";
import { systemRandom } from "../../../shared/ports/system-random.js";
import { defineCommand, ONE_ARGUMENT } from "../../command.js";
import { type CommandContext, printLine } from "../../context.js";
import { UsageError } from "../../errors.js";
import { outputFile } from "../../file-streams.js";
import { type FlagSet, text } from "../../flags/flag.js";
import { defaultKeyFile, keyForBackup, readPassphrase } from "./backup-key.js";

const FLAGS = {
  "key-file": text(
    "Encrypt with the key in this file, which is created if it does not exist (default FILE.key if the swarm has secrets)",
  ),
  "passphrase-file": text(
    "Encrypt with the passphrase in this file instead (- for the standard input)",
  ),
} satisfies FlagSet;

export const backupCommand = defineCommand({
  name: "backup",
  summary: "Write the state of the swarm to a file (contains secrets: keep it safe)",
  synopsis: "[OPTIONS] FILE|-",
  arguments: ONE_ARGUMENT,
  flags: FLAGS,
  async run(context, { flags, args: [file = ""] }) {
    const { client } = context;
    const output = await outputFile(context, file);
    const passphraseFile = flags["passphrase-file"];
    if (passphraseFile !== undefined && flags["key-file"] !== undefined)
      throw new UsageError("--key-file and --passphrase-file are mutually exclusive");
    const passphrase =
      passphraseFile === undefined ? undefined : readPassphrase(context, passphraseFile);
    const { content, headers } = await client.download("GET /skep/v1/swarm/backup");
    const hasSecrets = headers[BACKUP_SECRETS_HEADER] === "true";
    const needsOwnKey = hasSecrets && passphrase === undefined && flags["key-file"] === undefined;
    if (needsOwnKey && !output.isRegular) {
      throw new UsageError(
        "the swarm has secrets, so its backup is encrypted: add --key-file or --passphrase-file",
      );
    }
    const keyFile = needsOwnKey ? defaultKeyFile(file) : flags["key-file"];
    await output.write(await encrypted(context, content, { keyFile, passphrase }));
    const needed =
      keyFile === undefined
        ? "Do not forget the passphrase"
        : `Keep ${keyFile === "-" ? "its key" : keyFile} in another place`;
    if (keyFile === undefined && passphrase === undefined) return;
    printLine(
      output.messages,
      `It is encrypted. ${needed}: without it, the backup cannot be restored.`,
    );
  },
});

async function encrypted(
  context: CommandContext,
  content: AsyncIterable<Uint8Array>,
  key: { readonly keyFile: string | undefined; readonly passphrase: string | undefined },
): Promise<AsyncIterable<Uint8Array>> {
  const random = systemRandom();
  if (key.passphrase !== undefined) {
    const scrypt = newScryptParameters(random);
    return encryptStream(content, await keyOfPassphrase(key.passphrase, scrypt), random, scrypt);
  }
  if (key.keyFile === undefined) return content;
  return encryptStream(content, await keyForBackup(context, key.keyFile, random), random);
}
