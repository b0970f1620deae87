/**
 * `skep client-cert NAME`: writes a new certificate into a folder that `docker` can use directly.
 */
import { mkdir, rm, writeFile } from "node:fs/promises";
import { join, resolve } from "node:path";

import { createCertificateRequest } from "../../../shared/certificate-request.js";
import type {
  ClientCertificateRequest,
  ClientRole,
} from "../../../shared/docker-api/client-certificate.js";
import { CLIENT_ROLES } from "../../../shared/model/client-certificate.js";
import { defineCommand, ONE_ARGUMENT } from "../../command.js";
import { printLine } from "../../context.js";
import type { Client } from "../../daemon/client.js";
import { BadValueError, UsageError } from "../../errors.js";
import { positiveDuration } from "../../flags/amounts.js";
import { words } from "../../flags/completion-sources.js";
import { type FlagSet, single, text } from "../../flags/flag.js";

const FLAGS = {
  expiry: positiveDuration("Time for which the certificate is valid (default a year)"),
  output: text("Directory for ca.pem, cert.pem and key.pem (default NAME)", { short: "o" }),
  role: single("role", "What the client may do: viewer, operator or admin", parseRole, {
    completion: words(...CLIENT_ROLES),
  }),
} satisfies FlagSet;

export const createCommand = defineCommand({
  name: "create",
  summary: "Create a certificate; the word create may be omitted",
  synopsis: "--role ROLE [OPTIONS] NAME",
  arguments: ONE_ARGUMENT,
  flags: FLAGS,
  async run({ client, stdout }, { flags, args: [name = ""] }) {
    const { expiry, output = name, role } = flags;
    if (role === undefined)
      throw new UsageError(`--role is missing: it must be ${CLIENT_ROLES.join(", ")}`);
    const folder = resolve(output);
    await issueInto(folder, client, { Name: name, Role: role, ...(expiry && { Expiry: expiry }) });
    printLine(stdout, `Created ca.pem, cert.pem and key.pem in ${folder}. To use them:\n`);
    printLine(stdout, `    export SKEP_HOST=tcp://MANAGER:2376 SKEP_CERT_PATH=${folder}`);
    printLine(stdout, `\nOr, for both skep and docker, which then builds on that manager too:\n`);
    printLine(stdout, `    export DOCKER_HOST=tcp://MANAGER:2376 DOCKER_TLS_VERIFY=1`);
    printLine(stdout, `    export DOCKER_CERT_PATH=${folder}`);
  },
});

function parseRole(input: string): ClientRole {
  const role = CLIENT_ROLES.find((known) => known === input);
  if (role !== undefined) return role;
  throw new BadValueError(`must be ${CLIENT_ROLES.join(", ")}`);
}

/** The key stays on this host. An existing certificate is not replaced. */
async function issueInto(
  folder: string,
  client: Client,
  request: ClientCertificateRequest,
): Promise<void> {
  const { csrPem, keyPem } = await createCertificateRequest();
  const keyFile = join(folder, "key.pem");
  try {
    await mkdir(folder, { recursive: true, mode: 0o700 });
    await writeFile(keyFile, keyPem, { flag: "wx", mode: 0o600 });
  } catch (cause) {
    throw new UsageError(`cannot create ${keyFile}: ${(cause as Error).message}`, { cause });
  }
  try {
    const body = { ...request, CSR: csrPem } satisfies ClientCertificateRequest;
    const issued = await client.request("POST /skep/v1/client-certs", { body });
    await writeFile(join(folder, "cert.pem"), issued.Certificate);
    await writeFile(join(folder, "ca.pem"), issued.CA);
  } catch (error) {
    await rm(keyFile, { force: true });
    throw error;
  }
}
