/** Turns a request to turn an archive on into the content of its secret. No message quotes a credential. */
import type { ArchiveRequest } from "../../../../shared/docker-api/backups.js";
import { InvalidArgumentError } from "../../../../shared/errors/cluster-error.js";
import { DEFAULT_ARCHIVE_DAYS } from "../../../../shared/model/backup.js";
import type { Random } from "../../../../shared/ports/random.js";
import { acceptRepository } from "./repository-request.js";

const S3 = /^s3:(?:https:\/\/)?[\w.[][^/]*\/[^/]/;
const SFTP = /^sftp:(?:[^/@]+@[^/]+:\/|\/\/[^/@]+@[^/]+\/\/)./;
/** A shorter value would also match ordinary words of a message. */
const CREDENTIAL_LENGTH_MIN = 8;

export interface ArchiveSettings {
  readonly address: string;
  /** The content of the secret. docs/design/archive.md has the format. */
  readonly settings: string;
  readonly credentials: readonly string[];
}

/**
 * @param directory below the address, so that the databases of several stacks can share one
 * @throws InvalidArgumentError
 */
export function acceptArchive(
  { KeepDays = DEFAULT_ARCHIVE_DAYS, ...sent }: ArchiveRequest,
  directory: string,
  random: Random,
): ArchiveSettings {
  const given = sent.Repository ?? "";
  if (given.startsWith("s3:http://"))
    throw new InvalidArgumentError("pgBackRest reaches S3 only with TLS: use s3:https://…");
  if (!S3.test(given) && !SFTP.test(given))
    throw new InvalidArgumentError("the archive must be s3:URL/BUCKET or sftp:USER@HOST:/PATH");
  const { caCerts, env, knownHosts, password, sshKey } = acceptRepository(undefined, sent, random);
  const has = (name: string): boolean => env.some((variable) => variable.startsWith(`${name}=`));
  const hasKeys = has("AWS_ACCESS_KEY_ID") && has("AWS_SECRET_ACCESS_KEY");
  if (S3.test(given) && !hasKeys && !has("PGBACKREST_REPO1_S3_KEY_TYPE"))
    throw new InvalidArgumentError(
      "S3 needs AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY (--env-file), also on EC2, where containers do not get the instance's role",
    );
  const address = `${given.replace(/\/+$/, "")}/${directory}`;
  const settings = JSON.stringify({
    Address: address,
    Password: password,
    KeepDays,
    Env: env,
    SSHKey: sshKey,
    KnownHosts: knownHosts,
    CACerts: caCerts,
  });
  const values = env
    .filter((variable) => /^\w*(?:KEY|PASS|SECRET|TOKEN)\w*=/.test(variable))
    .map((variable) => variable.slice(variable.indexOf("=") + 1));
  const credentials = [password, ...values].filter(({ length }) => length >= CREDENTIAL_LENGTH_MIN);
  return { address, settings, credentials };
}
