/** The shipped address job for RFC 2136 in a laboratory, with Knot on a host outside the cluster. */
import { mkdirSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";

import type { Laboratory } from "../../deploy/lab/laboratory.js";
import { runProgram } from "../../deploy/lab/run-program.js";
import { findStaticBusybox } from "../../deploy/provision/busybox.mjs";
import { provideCached } from "../../deploy/provision/cache.mjs";
import { Knot, provideKnot } from "./knot.js";

export const JOB_STACK = "rfc2136";
export const RECORD_NAME = "www.shop.test";

const ZONE = "shop.test";
const EXAMPLE = resolve("deploy/examples/address-jobs/rfc2136/compose.yaml");
const IMAGE = "knot-dnsutils:1";
/** Laboratories cannot pull the base image of the example's Dockerfile. */
const OVERRIDE = `services:\n  update:\n    build: !reset null\n    image: ${IMAGE}\n    pull_policy: never\n    user: "65534"\n`;

export function startKnotOn(lab: Laboratory, host: string): Promise<Knot> {
  const prefix = [
    "nsenter",
    `--target=${String(lab.daemonsOf(host).pidOf("dockerd"))}`,
    "--net",
    "--",
  ];
  return Knot.start({ zone: ZONE, prefix, address: lab.host(host).address, port: 53 });
}

export function tsigKey({ algorithm, name, secret }: Knot["key"]): string {
  return `${algorithm}:${name}:${secret}\n`;
}

/** Gives the hosts the image and their public addresses. @returns the words of `skep` that deploy the job */
export async function prepareJob(
  lab: Laboratory,
  hosts: readonly string[],
  knot: Knot,
  folder: string,
): Promise<string[]> {
  const skep = (...words: string[]): Promise<string> =>
    runProgram(lab.commandFor("host1", ["skep", ...words]), { env: lab.environment() });
  const file = (name: string, text: string): string => {
    writeFileSync(join(folder, name), text);
    return join(folder, name);
  };
  for (const { address, dockerSocket, name } of hosts.map((host) => lab.host(host))) {
    await runProgram([
      "docker",
      "-H",
      `unix://${dockerSocket}`,
      "import",
      await provideArchive(),
      IMAGE,
    ]);
    await skep("node", "update", `--label-add=skep.public-address=${address}`, name);
  }
  await skep("secret", "create", "tsig_key", file("tsig_key", tsigKey(knot.key)));
  const variables = `DNS_SERVER=${knot.address}\nDNS_ZONE=${ZONE}\nDNS_NAMES="${RECORD_NAME} *.apps.${ZONE}."\n`;
  return [
    "deploy",
    "--resolve-image=never",
    "-c",
    EXAMPLE,
    "-c",
    file("job.yaml", OVERRIDE),
    `--env-file=${file("job.env", variables)}`,
  ];
}

/** The package that the Dockerfile installs, and a shell. */
async function provideArchive(): Promise<string> {
  const packages = await provideKnot();
  const folder = await provideCached("knot-image", async (scratch) => {
    const kept = join(scratch, "archive");
    mkdirSync(kept);
    const files = ["-C", packages, "lib", "lib64", "usr/lib", "usr/lib64", "usr/bin/knsupdate"];
    const shell = ["--transform=s|.*/busybox$|bin/sh|", await findStaticBusybox()];
    await runProgram(["tar", "-cf", join(kept, "knot.tar"), ...files, ...shell]);
    return kept;
  });
  return join(folder, "knot.tar");
}
