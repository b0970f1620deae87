/** `skep swarm restore`: restores a swarm from a repository or a file, with this host as its only manager. */
import { Readable } from "node:stream";
import { buffer } from "node:stream/consumers";

import { BACKUP_TYPE } from "../../../shared/docker-api/raft-report.js";
import type { RestoredSwarm } from "../../../shared/docker-api/swarm-restore.js";
import {
  decryptStream,
  keyOfStream,
  STREAM_START_BYTES,
} from "../../../shared/encryption/encrypted-stream.js";
import { keyOfPassphrase } from "../../../shared/encryption/passphrase-key.js";
import { systemRandom } from "../../../shared/ports/system-random.js";
import type { Query } from "../../../shared/route-request.js";
import { defineCommand, ONE_ARGUMENT } from "../../command.js";
import { shouldConfirm, YES_FLAG } from "../../confirm.js";
import { type CommandContext, printLine } from "../../context.js";
import { UsageError } from "../../errors.js";
import { inputFile, STANDARD_STREAM } from "../../file-streams.js";
import { listenAddress } from "../../flags/addresses.js";
import { type FlagSet, type FlagValues, text } from "../../flags/flag.js";
import { missingImagesAdvice } from "../../images/missing-images.js";
import { unless } from "../../optional-answer.js";
import { ID_WIDTH } from "../client-cert/ls.js";
import { defaultKeyFile, keyOfBackup, readPassphrase } from "./backup-key.js";
import { confirmRestore, warnOfLaterHosts } from "./confirm-restore.js";
import {
  FROM_REPOSITORY_FLAGS,
  isRepository,
  listStates,
  NEXT_STEPS,
  restoreRepository,
} from "./restore-repository.js";
import { printUnlockKey, unlockInstructions } from "./unlock-instructions.js";

const FLAGS = {
  ...FROM_REPOSITORY_FLAGS,
  ...YES_FLAG,
  "advertise-addr": text('Advertised address (format: "<ip|interface>[:port]")'),
  "key-file": text("Key of an encrypted backup (default FILE.key)"),
  "passphrase-file": text(
    "Passphrase of a backup that is encrypted with one (- for the standard input; default: asks for it)",
  ),
  "listen-addr": listenAddress(
    'Listen address (format: "<ip|interface>[:port]") (default 0.0.0.0:2377)',
  ),
} satisfies FlagSet;

export const restoreCommand = defineCommand({
  name: "restore",
  summary: "Restore a swarm from a backup, with this host as its only manager",
  synopsis: "[OPTIONS] REPOSITORY|FILE|-",
  arguments: ONE_ARGUMENT,
  flags: FLAGS,
  async run(context, { flags, args: [source = ""] }) {
    if (flags.list === true) {
      await listStates(context, source, flags);
      return;
    }
    const { stdout } = context;
    const restore = isRepository(source, flags) ? restoreRepository : restoreFile;
    const query = { listenAddr: flags["listen-addr"], advertiseAddr: flags["advertise-addr"] };
    const { Backup, MissingImages, NodeID: nodeId } = await restore(context, source, flags, query);
    printLine(stdout, `Swarm restored: current node (${nodeId}) is now its only manager.`);
    printLine(
      stdout,
      "Workers that only have addresses of other managers need the new one: start their skepd with --manager-addr, or join them again.",
    );
    printLine(
      stdout,
      "New tasks with volumes wait until every node of the backup has connected or is removed. Let hosts that joined after the backup join again before you remove a node.",
    );
    await printUnlockKey(context, (key) => `\n${unlockInstructions(key)}`);
    await printClients(context);
    const advice = missingImagesAdvice(MissingImages ?? []);
    if (advice !== undefined) printLine(stdout, `\n${advice}`);
    if (Backup !== undefined) printLine(stdout, NEXT_STEPS);
  },
});

async function restoreFile(
  context: CommandContext,
  file: string,
  flags: FlagValues<typeof FLAGS>,
  query: Query,
): Promise<RestoredSwarm> {
  if (file === STANDARD_STREAM && [flags["key-file"], flags["passphrase-file"]].includes(file))
    throw new UsageError("the backup and its key cannot both come from the standard input");
  using input = await inputFile(context, file);
  let content = await openBackup(input.content, file, flags, context);
  if (shouldConfirm(context, flags)) content = await confirmFile(context, content);
  else warnOfLaterHosts(context);
  const upload = { type: BACKUP_TYPE, content };
  return await context.client.request("POST /skep/v1/swarm/restore", { upload, query });
}

/** @returns the same content, which is kept in memory because a pipe can be read only once */
async function confirmFile(context: CommandContext, content: Readable): Promise<Readable> {
  const bytes = await buffer(content);
  const upload = { type: BACKUP_TYPE, content: Readable.from([bytes]) };
  const planning = context.client.request("POST /skep/v1/swarm/restore/plan", { upload });
  await confirmRestore(context, await unless("unknown-route", planning));
  return Readable.from([bytes]);
}

/** The backup does not know which certificates were revoked after it was taken. */
async function printClients({ client, clock, stdout }: CommandContext): Promise<void> {
  const listing = client.request("GET /skep/v1/client-certs");
  // Release 0.1.0 lacks this route.
  const all = (await unless("missing", listing)) ?? [];
  const valid = all.filter(
    ({ ExpiresAt, RevokedAt }) => RevokedAt === undefined && Date.parse(ExpiresAt) > clock.wallMs(),
  );
  if (valid.length > 0) {
    printLine(stdout, "\nThese clients have access, even if it was revoked after the backup:");
    for (const { ID, Name, Role } of valid)
      printLine(stdout, `  ${Name} (${Role}, ${ID.slice(0, ID_WIDTH)})`);
    printLine(stdout, "Remove those that should have none with 'skep client-cert revoke NAME'.");
  }
  printLine(
    stdout,
    "\nThe join tokens and the root certificate are those of the backup. If they were rotated after it, rotate them again.",
  );
}

/**
 * Decrypts the backup if it is encrypted.
 * @throws UsageError if its key or passphrase is missing or wrong
 */
async function openBackup(
  input: Readable,
  file: string,
  flags: FlagValues<typeof FLAGS>,
  context: CommandContext,
): Promise<Readable> {
  const { start, content } = await withStart(input);
  const needed = keyOfStream(start);
  if (needed === undefined) return Readable.from(content);
  if (needed.scrypt === undefined && file === STANDARD_STREAM && flags["key-file"] === undefined)
    throw new UsageError("the backup is encrypted: name its key file with --key-file");
  const { id, scrypt } = needed;
  if (scrypt === undefined && flags["passphrase-file"] !== undefined)
    throw new UsageError(`${file} is encrypted with a key file, not with a passphrase`);
  const key =
    scrypt === undefined
      ? await keyOfBackup(context, file, id, flags["key-file"] ?? defaultKeyFile(file))
      : await keyOfPassphrase(await passphraseOf(file, flags["passphrase-file"], context), scrypt);
  if (key.id !== id) throw new UsageError(`this is not the passphrase of ${file}`);
  return Readable.from(decryptStream(content, key, systemRandom()));
}

async function passphraseOf(
  file: string,
  passphraseFile: string | undefined,
  context: CommandContext,
): Promise<string> {
  if (passphraseFile !== undefined) return readPassphrase(context, passphraseFile);
  if (context.input.isTerminal) return await context.ask(`Passphrase of ${file}`, "hidden");
  throw new UsageError(
    `${file} is encrypted with a passphrase: name the file that has it with --passphrase-file, or - for the standard input`,
  );
}

/**
 * Reads the start of the input, and returns it with the whole content, because a pipe can be read
 * only once.
 */
async function withStart(
  input: Readable,
): Promise<{ readonly start: Uint8Array; readonly content: AsyncIterable<Uint8Array> }> {
  const chunks = input[Symbol.asyncIterator]() as AsyncIterableIterator<Buffer>;
  let read = Buffer.alloc(0);
  while (read.length < STREAM_START_BYTES) {
    const next = await chunks.next();
    if (next.done === true) break;
    read = Buffer.concat([read, next.value]);
  }
  async function* content(): AsyncIterable<Uint8Array> {
    yield read;
    yield* chunks;
  }
  return { start: read.subarray(0, STREAM_START_BYTES), content: content() };
}
