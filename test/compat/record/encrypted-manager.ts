/** Records the samples with encrypted data: secrets, configs, logins, clients and new roots. */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { expect } from "vitest";

import type { Swarm } from "../../../shared/docker-api/swarm-spec.js";
import { eventually } from "../../e2e/eventually.js";
import type { SkepdProcess } from "../../e2e/skepd-process.js";
import { closedAddress } from "../../setup/closed-address.js";
import type { StoredObject } from "../cluster-state.js";
import { expectHiddenData, type HiddenData } from "../hidden-data.js";
import { startHost, temporaryFolder } from "../open-sample.js";
import { writeDescription } from "../releases.js";
import { skep } from "../skep-line.js";
import {
  addNode,
  createService,
  killDuringWrites,
  nodeIdOf,
  saveSample,
  settledState,
  untilStable,
  writeMany,
} from "./recording.js";

/** It has no tasks, because plain processes have no networks. */
const STACK = `services:
  db:
    image: registry.example.com:5000/db:1
    secrets: [{ source: token, uid: "70", mode: 0400 }]
    networks: [back]
    volumes: ["data:/data"]
    deploy: { replicas: 0, labels: { tier: data } }
  front:
    image: busybox
    depends_on: [db]
    networks: [back, default]
    deploy: { replicas: 0 }
networks:
  back: { driver_opts: { encrypted: "" } }
volumes:
  data:
secrets:
  token: { file: ./token }
`;

/** The samples `secrets`, `backup-key` and `backup-passphrase`. */
export async function recordSecrets(folder: string): Promise<void> {
  const { manager, hidden } = await encryptedManager("");
  const { skepd } = manager;
  const state = await settledState(skepd);
  // The key is written to a second file.
  await skep(skepd, `swarm backup "${join(folder, "backup-key.skep")}"`);
  writeDescription(join(folder, "backup-key"), { state, hidden });
  await skepd.kill("SIGTERM");
  await saveSample(join(folder, "secrets"), [manager], { state, hidden });

  // A cluster that is restored from this backup has autolock too.
  await skepd.start();
  await skep(skepd, "swarm update --autolock");
  const unlockKey = await skep(skepd, "swarm unlock-key --quiet");
  const passphrase = "made for this sample alone: äöü";
  const sample = join(folder, "backup-passphrase");
  writeDescription(sample, { state: await settledState(skepd), hidden, passphrase, unlockKey });
  await skep(skepd, `swarm backup --passphrase-file - "${sample}.skep"`, `${passphrase}\n`);
  // The agent of a copy has this address, and would take it for a manager of its cluster.
  await skepd.kill("SIGTERM");
}

/** The sample `locked`. Its new root waits for a worker that is down, so the state has two roots. */
export async function recordAutolock(folder: string): Promise<void> {
  const { manager, hidden } = await encryptedManager("--autolock");
  const { skepd } = manager;
  const unlockKey = await skep(skepd, "swarm unlock-key --rotate --quiet");
  const away = await addNode(skepd, { name: "away", role: "worker" });
  await away.skepd.kill("SIGTERM");
  await eventually("the worker is down", async () => {
    const { Status } = await skepd.request<StoredObject>(`/nodes/${away.nodeId}`);
    return Status?.State === "down" ? true : undefined;
  });
  await skep(skepd, "swarm ca --rotate --detach");
  await writeMany(skepd, 120);
  const state = await settledState(skepd);
  expect(state["swarm"]).toMatchObject([{ RootRotationInProgress: true }]);
  const acknowledged = await killDuringWrites(skepd);
  await saveSample(join(folder, "locked"), [manager], { state, acknowledged, hidden, unlockKey });
}

/** Killed after a new unlock key that no client has fetched, so that the former one opens it. */
export async function recordUnseenKey(folder: string): Promise<void> {
  const { manager, hidden } = await encryptedManager("--autolock");
  const { skepd } = manager;
  const unlockKey = await skep(skepd, "swarm unlock-key --quiet");
  const { Spec, Version } = await skepd.request<Swarm>("/swarm");
  await skepd.request(`/swarm/update?version=${Version.Index}&rotateManagerUnlockKey=true`, Spec);
  const state = await settledState(skepd);
  await skepd.kill();
  await saveSample(join(folder, "unseen-key"), [manager], { state, hidden, unlockKey });
}

async function encryptedManager(initFlags: string) {
  const apiAddress = await closedAddress();
  const skepd = await startHost("manager", [`--api=tcp://${apiAddress}`]);
  await skep(skepd, `swarm init --advertise-addr 127.0.0.1 --task-history-limit 50 ${initFlags}`);
  await skep(skepd, "swarm update --snapshot-interval 100 --log-entries-for-slow-followers 20");
  const hidden: HiddenData = {
    ...(await createFiles(skepd)),
    passwords: await createLogins(skepd),
    clients: await createClients(skepd),
  };
  // Its refused requests also become entries of the audit log.
  await expectHiddenData(skepd, hidden, apiAddress);
  return { manager: { skepd, name: "manager", args: [], nodeId: await nodeIdOf(skepd) }, hidden };
}

async function createFiles(skepd: SkepdProcess): Promise<Pick<HiddenData, "secrets" | "configs">> {
  const bytes = Buffer.from(Array.from({ length: 256 }, (_, byte) => byte));
  const template = '{{secret "password"}} for {{.Service.Name}}';
  await skep(skepd, "secret create --label team=a password -", "first\n");
  await skep(skepd, "secret create bytes -", bytes);
  await skep(skepd, "config create settings -", "level = 1\n");
  await skep(skepd, "config create --template-driver golang template -", template);
  await skep(skepd, "secret create removed -", "gone");
  await skep(skepd, "secret rm removed");
  const files = "--secret source=password,target=word --config source=settings,target=settings";
  await createService(skepd, "web", `--replicas 2 ${files}`);
  await skep(skepd, "secret rotate --quiet password -", "second\n");
  await skep(skepd, "config rotate --quiet settings -", "level = 2\n");
  await untilStable(skepd, "web");
  const folder = temporaryFolder();
  writeFileSync(join(folder, "token"), "of the stack");
  writeFileSync(join(folder, "compose.yaml"), STACK);
  await skep(skepd, `stack deploy --detach --resolve-image never -c "${folder}/compose.yaml" shop`);
  return {
    secrets: {
      bytes: bytes.toString("base64"),
      password: btoa("second\n"),
      "password.v1": btoa("first\n"),
      shop_token: btoa("of the stack"),
    },
    configs: {
      settings: btoa("level = 2\n"),
      "settings.v1": btoa("level = 1\n"),
      template: btoa("second\n for reader"),
    },
  };
}

async function createLogins(skepd: SkepdProcess): Promise<HiddenData["passwords"]> {
  const [server, password] = ["registry.example.com:5000", "the password of the cluster"];
  for (const input of ["replaced by the next one", password])
    await skep(skepd, `registry login --no-check --username ci --password-stdin ${server}`, input);
  const serveraddress = "other.example.com";
  const auth = { username: "own", password: "the password of a service", serveraddress };
  const body = {
    Name: "pulled",
    Mode: { Replicated: { Replicas: 0 } },
    TaskTemplate: { ContainerSpec: { Image: `${serveraddress}/a:1` } },
  };
  const headers = { "x-registry-auth": btoa(JSON.stringify(auth)) };
  await skepd.call({ path: "/services/create", body, headers });
  return { [server]: password, [serveraddress]: auth.password };
}

/** One client of each role trusts the first root, and one the second. */
async function createClients(skepd: SkepdProcess): Promise<HiddenData["clients"]> {
  const create = async (name: string, role: string) => {
    const folder = join(temporaryFolder(), name);
    await skep(skepd, `client-cert create --role ${role} --expiry 80000h -o "${folder}" ${name}`);
    const read = (file: string): string => readFileSync(join(folder, `${file}.pem`), "utf8");
    return { role, ca: read("ca"), cert: read("cert"), key: read("key") };
  };
  const clients: HiddenData["clients"] = {};
  for (const role of ["viewer", "operator", "admin"])
    clients[`first-${role}`] = await create(`first-${role}`, role);
  clients["revoked"] = { ...(await create("revoked", "admin")), role: "none" };
  await skep(skepd, "client-cert revoke revoked");
  await writeMany(skepd, 120);
  await skep(skepd, "swarm ca --rotate --quiet");
  return { ...clients, "later-viewer": await create("later-viewer", "viewer") };
}
