/** Forms the cluster of a laboratory, sets up its repository, and deploys the stacks. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";

import { importImage } from "../../../deploy/demo/shop/archives.js";
import {
  OFFLINE_OVERRIDE,
  RECIPE_FOLDER,
  RECIPE_IMAGE,
} from "../../../deploy/demo/shop/lab-shop.js";
import { SKEP } from "../../../deploy/lab/built-programs.js";
import { formCluster } from "../../../deploy/lab/form-cluster.js";
import { commandInNetworkOf } from "../../../deploy/lab/host-command.js";
import { buildOnDebian } from "../../../deploy/lab/images/build-on-debian.js";
import type { Laboratory } from "../../../deploy/lab/laboratory.js";
import { scratchFolder } from "../../../deploy/lab/record.js";
import { systemClock } from "../../../shared/ports/system-clock.js";
import { importResticImage } from "../../backups/restic-image.js";
import type { StorageHost } from "../../backups/storage-host.js";
import { RebootingHosts } from "../../e2e/rebooting-hosts.js";
import { type CommandLine, commandLine } from "../../setup/command-line.js";
import type { Evidence } from "../evidence.js";
import { STUCK_MS } from "../limits.js";
import { HOSTS, Hosts } from "./hosts.js";
import { readHostsContent } from "./hosts-content.js";
import { Managers } from "./managers.js";
import { Observer } from "./observer.js";
import { type Laptop, Operator } from "./operator.js";
import { LAPTOP, type Site } from "./site.js";
import { deployWords, OFFLINE_FILE, STACKS } from "./stacks.js";

export const LAB_SETTINGS = {
  hosts: HOSTS.length + 1,
  data: "ext4",
  memory: 2_048,
  hasEngineWeight: true,
} as const;

interface Surroundings {
  readonly lab: Laboratory;
  readonly storage: StorageHost;
  /** It ends the running commands. */
  readonly signal: AbortSignal;
}

/** @param transcript the file for the operator's commands */
export async function openSite(
  { lab, signal, storage }: Surroundings,
  evidence: Evidence,
  transcript: string,
): Promise<Site> {
  await lab.stop(LAPTOP, "skepd");
  const wait = { clock: systemClock, signal, timeoutMs: STUCK_MS };
  const members = HOSTS.map((host) => lab.host(host));
  await formCluster(members, members.length, wait);
  const [logins, repository] = await Promise.all([
    RebootingHosts.start(lab, HOSTS),
    storage.startS3("https"),
    provideImages(lab),
  ]);
  const emptyHosts = await readHostsContent(lab);

  const operator = new Operator(await setUpLaptop(lab, logins, transcript), evidence, signal);
  await operator.output({ words: ["backup", "setup", ...repository] });
  await Promise.all(
    STACKS.map((stack) =>
      operator.output({ words: deployWords(stack), variables: { VERSION: "0" } }),
    ),
  );
  const managers = new Managers(lab);
  const observer = new Observer(managers, evidence);
  await observer.look();
  const hosts = new Hosts(lab, logins, evidence);
  const restic = (words: string): Promise<string> =>
    storage.restic(repository[0]!, `restic --cacert=${storage.folder}/https/public.crt ${words}`);
  const archive = repository.with(0, `${repository[0]!}/archive`);
  return { lab, archive, restic, hosts, managers, observer, operator, evidence, emptyHosts };
}

/** The laboratory reaches no registry, so each engine gets what it would pull. */
async function provideImages(lab: Laboratory): Promise<void> {
  const engineOf = (host: string): CommandLine =>
    commandLine(lab.commandFor(host, ["docker"]), lab.environment());
  await Promise.all([
    importImage((words) => engineOf(LAPTOP).output(words), "node"),
    buildOnDebian([lab.host(LAPTOP)], RECIPE_FOLDER, RECIPE_IMAGE),
    ...HOSTS.map(engineOf).map(async (engine) => {
      for (const kind of ["router", "cache"] as const)
        await importImage((words) => engine.output(words), kind);
      await importResticImage(engine);
    }),
  ]);
}

/** The command line has the laptop's network, so that it cannot reach anything outside the laboratory. */
async function setUpLaptop(
  lab: Laboratory,
  logins: RebootingHosts,
  transcript: string,
): Promise<Laptop> {
  const folder = scratchFolder(lab.dir);
  writeFileSync(join(folder, OFFLINE_FILE), OFFLINE_OVERRIDE);
  const engine = `--docker=host=unix://${lab.host(LAPTOP).dockerSocket}`;
  await commandLine(["docker"], logins.environment).output(["context", "create", engine, LAPTOP]);
  const skep = ["env", `--chdir=${folder}`, process.execPath, SKEP] as const;
  const environment = {
    ...logins.environment,
    DOCKER_CONTEXT: LAPTOP,
    DOCKER_BUILDKIT: "0",
  };
  const pid = lab.daemonsOf(LAPTOP).pidOf("dockerd")!;
  return { skep: commandInNetworkOf(pid, skep), environment, transcript };
}
