/** Turns a request to set up the repository into its settings and credentials. No message quotes a credential. */
import type { RepositoryRequest } from "../../../../shared/docker-api/backups.js";
import { InvalidArgumentError } from "../../../../shared/errors/cluster-error.js";
import { DEFAULT_RESTIC_IMAGE } from "../../../../shared/model/backup.js";
import { parseImageReference } from "../../../../shared/model/image-reference.js";
import { DEFAULT_KEEP } from "../../../../shared/model/settings/table/backup.js";
import { parseStoreReference } from "../../../../shared/model/stored-image.js";
import type { Random } from "../../../../shared/ports/random.js";
import { withStoredImage } from "../../../api/services/core/stored-image.js";
import { clusterPolicy } from "../../../scheduling/volumes/core/lookup/read-volumes.js";
import type { StoreView } from "../../../store/core/view.js";
import { newNodeKey, readRepository, type Repository } from "./repository.js";

const DEFAULT_SCHEDULE = "@hourly";
/** The search for a password in the address takes quadratic time. */
const ADDRESS_LENGTH_MAX = 2_048;
const BACKENDS = /^(?:\/.|(?:s3|sftp|rest|b2|azure|gs|swift):.)/;
/** Skep sets these itself. */
const OWN_VARIABLES = /^(?:RESTIC_(?:REPOSITORY|PASSWORD|CACHE_DIR)|PATH=)/;

/** @param view absent on a host that is in no cluster @throws InvalidArgumentError */
export function acceptRepository(
  view: StoreView | undefined,
  sent: RepositoryRequest,
  random: Random,
): Repository {
  const present = view && readRepository(view, "repository");
  const repository = sent.Repository ?? present?.settings.repository ?? "";
  // The credentials of one server are never sent to another.
  const same = present?.settings.repository === repository ? present : undefined;
  const timezone = sent.TimeZone ?? present?.settings.timezone ?? "";
  const accepted: Repository = {
    settings: {
      repository,
      image: acceptImage(view, sent.Image) ?? present?.settings.image ?? DEFAULT_RESTIC_IMAGE,
      schedule: (sent.Schedule ?? present?.settings.schedule) || DEFAULT_SCHEDULE,
      keep: (sent.Keep ?? present?.settings.keep) || DEFAULT_KEEP,
      ...(timezone !== "" && { timezone }),
    },
    password: sent.Password ?? same?.password ?? "",
    nodeKey: same?.nodeKey ?? newNodeKey(random),
    env: sent.Env ?? same?.env ?? [],
    sshKey: asFile(sent.SSHKey ?? same?.sshKey),
    knownHosts: asFile(sent.KnownHosts ?? same?.knownHosts),
    caCerts: asFile(sent.CACerts ?? same?.caCerts),
  };
  const problem = problemOf(accepted);
  if (problem !== undefined) throw new InvalidArgumentError(problem);
  // This throws if the schedule or the rules of `keep` are invalid.
  clusterPolicy(accepted.settings);
  return accepted;
}

/** An image of the cluster gets its digest, because operators can push under its name. */
function acceptImage(view: StoreView | undefined, sent: string | undefined): string | undefined {
  if (sent === undefined) return undefined;
  if (sent === "") return DEFAULT_RESTIC_IMAGE;
  if ("reason" in parseImageReference(sent))
    throw new InvalidArgumentError(`${sent} is not the name of an image`);
  if (view === undefined && parseStoreReference(sent) !== undefined)
    throw new InvalidArgumentError(
      `${sent} is in the backup itself: name another image with restic`,
    );
  if (view === undefined) return sent;
  return withStoredImage(view, { ContainerSpec: { Image: sent } }).ContainerSpec?.Image;
}

/** ssh refuses a key without its last line break. */
function asFile(text = ""): string {
  return text.trim() === "" ? "" : `${text.trim().replaceAll("\r\n", "\n")}\n`;
}

function problemOf({
  caCerts,
  env,
  knownHosts,
  password,
  settings,
  sshKey,
}: Repository): string | undefined {
  const { repository } = settings;
  if (repository.length > ADDRESS_LENGTH_MAX)
    return `the address of the repository has more than ${ADDRESS_LENGTH_MAX} characters`;
  if (!BACKENDS.test(repository) || /\p{Cc}/u.test(repository))
    return "the repository must be s3:URL/BUCKET, sftp:USER@HOST:/PATH or the absolute path of a directory";
  if (/\/\/[^/@]*:[^/]*@/.test(repository))
    return "the address of the repository is shown to all users, and must not contain a password: give it as a variable";
  if (password.trim() === "") return "the repository needs a password (--password-file)";
  if (password !== password.trim() || /\p{Cc}/u.test(password))
    return "the password must be one line without spaces at its ends, because restic drops them when it reads a file";
  if (repository.startsWith("sftp:") && (sshKey === "" || knownHosts === ""))
    return "SFTP needs a private key (--ssh-key) and the server's key (--known-hosts, from ssh-keyscan)";
  if (sshKey !== "" && !sshKey.includes("PRIVATE KEY")) return "the SSH key must be a private key";
  if (caCerts !== "" && !caCerts.includes("BEGIN CERTIFICATE"))
    return "the authorities must be certificates as PEM";
  if (env.some((variable) => !/^[a-z_]\w*=[^\0]*$/i.test(variable)))
    return "each variable must be NAME=VALUE";
  const own = env.find((variable) => OWN_VARIABLES.test(variable));
  return own && `Skep sets ${own.slice(0, own.indexOf("="))} itself: remove it from the variables`;
}
