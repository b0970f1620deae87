/** Where the volumes of a stack go when their host is lost. */
import { expect, test } from "vitest";

import type { BackupSettings } from "../../../../shared/model/backup-policy.js";
import type { ServiceId } from "../../../../shared/model/ids.js";
import { STACK_LABEL } from "../../../../shared/model/stack.js";
import { N1, OperationWorld } from "../../../../test/backups/operation-world.js";

/** Each service has a volume of its name with a backup. Their host n1 is down, and n2 and n3 are empty. */
async function afterLoss(images: Record<string, string>, policy: BackupSettings, stack: string) {
  const world = await OperationWorld.start({});
  await world.apply({ kind: "remove-service", serviceId: "db" as ServiceId });
  await world.join("n3");
  for (const [name, Image] of Object.entries(images)) {
    await world.addService(name, { [name]: policy }, { ContainerSpec: { Image } });
    const { frame, id: serviceId, revision } = world.view.service(name as ServiceId)!;
    const Labels = { ...frame.Labels, [STACK_LABEL]: stack || name };
    await world.apply({ kind: "update-service", serviceId, revision, frame: { ...frame, Labels } });
    await world.pass(1);
    await world.run("backup", { volumes: [name] });
  }
  await world.setState(N1, "down");
  return world;
}

const hosts = ({ running }: OperationWorld) => running.map((line) => line.split(" on ")[1]);

test.each([
  ["one stack share a host", { a: "postgres", b: "app" }, "shop", ["n2", "n2"]],
  ["two stacks do not", { a: "postgres", b: "app" }, "", ["n2", "n3"]],
  ["one image do not", { a: "etcd", b: "etcd" }, "shop", ["n2", "n3"]],
])("the restored volumes of %s", async (_title, images, stack, expected) => {
  const world = await afterLoss(images, { keep: "1" }, stack);
  for (const key of "ab") await world.run("restore", { volumes: [key] });
  expect(hosts(world)).toEqual(expected);
});

test("a recovery follows one of its stack that has not ended", async () => {
  const world = await afterLoss({ a: "postgres", b: "app" }, { recover_after: "1m" }, "shop");
  world.ports.hang("download");
  await world.begin("restore", { nodeId: "n3" as typeof N1 });
  await world.pass(90);
  expect(world.running).toEqual(["b on n3"]);
});

test("volumes that only the repository knows go by the stack in their names", async () => {
  const world = await OperationWorld.start({});
  const snapshot = { id: "ab", atMs: 5, content: "files", bytes: 1 } as const;
  world.ports.stored = ["shop_a", "shop_b"].map((key) => ({ key, text: "saved", snapshot }));
  await world.run("restore", { volumes: ["shop_a"], nodeId: N1 });
  await world.run("restore", { volumes: ["shop_b"] });
  expect(world.disks).toEqual(["n1 shop_a=saved", "n1 shop_b=saved"]);
});
