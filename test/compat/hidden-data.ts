/** Checks what no list of the API shows, by using it: secrets, configs, passwords and client roles. */
import { existsSync, mkdtempSync, readFileSync } from "node:fs";
import { request, type RequestOptions } from "node:https";
import { dirname, join } from "node:path";

import { expect } from "vitest";

import { eventuallyPasses } from "../e2e/eventually.js";
import type { SkepdProcess } from "../e2e/skepd-process.js";

interface Client {
  /** `none` if the certificate is revoked. */
  readonly role: string;
  readonly ca: string;
  readonly cert: string;
  readonly key: string;
}

export interface HiddenData {
  /** In Base64, by name, as a task reads them. */
  readonly secrets: Record<string, string>;
  readonly configs: Record<string, string>;
  /** By registry. */
  readonly passwords: Record<string, string>;
  readonly clients: Record<string, Client>;
}

/** Requests that change nothing, by the lowest role that they need. */
const ROLE_REQUESTS = {
  viewer: { method: "GET", path: "/services" },
  operator: { method: "DELETE", path: "/services/none" },
  admin: { method: "GET", path: "/swarm/unlockkey" },
};

const COPY_FILES =
  'cp -RL "$SKEP_SECRETS/." "$0/secret" && cp -RL "$SKEP_CONFIGS/." "$0/config" && ' +
  'chmod -R u+w "$0" && : > "$0/done"';

/** @param apiAddress `host:port` of the daemon's `--api` */
export async function expectHiddenData(
  skepd: SkepdProcess,
  hidden: HiddenData,
  apiAddress: string,
): Promise<void> {
  await expectFiles(skepd, hidden);
  // Plain processes pull no images. The API sends a backup unencrypted, so it shows the passwords.
  const { text } = await skepd.call({ path: "/skep/v1/swarm/backup" });
  expect(Object.values(hidden.passwords).filter((one) => !text.includes(one))).toEqual([]);
  // The port opens later than the socket, and a closed port would pass for a revoked certificate.
  await eventuallyPasses(async () => {
    for (const [name, client] of Object.entries(hidden.clients))
      expect(await roleOf(apiAddress, client), `the role of ${name}`).toBe(client.role);
  });
}

/** A job gets all secrets and configs, and copies them. Templates name it, so its name is fixed. */
async function expectFiles(skepd: SkepdProcess, { secrets, configs }: HiddenData): Promise<void> {
  const copies = mkdtempSync(join(dirname(skepd.dataDir), "copies-"));
  const files = Object.entries({ secret: secrets, config: configs }).flatMap(([kind, all]) =>
    Object.entries(all).map(([name, data]) => ({ kind, name, data })),
  );
  const flags = files.map(({ kind, name }) => `--${kind}=source=${name},target=${name}`);
  const job = ["--detach", "--name=reader", "--mode=replicated-job", ...flags];
  await skepd.skep.output(["service", "create", ...job, "busybox", "sh", "-c", COPY_FILES, copies]);
  await eventuallyPasses(async () => {
    const { text } = await skepd.call({ path: "/skep/v1/services/reader/explain" });
    expect(existsSync(join(copies, "done")), text).toBe(true);
  });
  await skepd.call({ method: "DELETE", path: "/services/reader" });
  for (const { kind, name, data } of files)
    expect(readFileSync(join(copies, kind, name), "base64"), `${kind} ${name}`).toBe(data);
}

/** The highest role whose request is accepted. */
async function roleOf(apiAddress: string, { ca, cert, key }: Client): Promise<string> {
  let found = "none";
  for (const [role, { method, path }] of Object.entries(ROLE_REQUESTS)) {
    const status = await statusOf(`https://${apiAddress}${path}`, { method, ca, cert, key });
    if (status === 200 || status === 404) found = role;
  }
  return found;
}

/** @returns undefined if the connection is refused or closed */
function statusOf(url: string, options: RequestOptions): Promise<number | undefined> {
  return new Promise((resolve) => {
    request(url, { ...options, agent: false }, (answer) => resolve(answer.resume().statusCode))
      .on("error", () => resolve(undefined))
      .end();
  });
}
