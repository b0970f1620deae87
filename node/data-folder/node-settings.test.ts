import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";

import { expect, test } from "vitest";

import { silentLogger } from "../../shared/ports/logger.js";
import { temporaryFolder } from "../../test/test-host.js";
import { readFormerNode, writeFormerNode } from "./former-node.js";
import { type NodeSettings, readNodeSettings, writeNodeSettings } from "./node-settings.js";

const LISTEN = { host: "0.0.0.0", port: 2377 };
/** As release 0.1.0 wrote it. */
const FIRST_FORMAT: NodeSettings = {
  addresses: { listen: LISTEN, found: "192.0.2.1", daemon: { listen: LISTEN } },
  managers: ["192.0.2.2:2377"],
  engine: "docker",
};

test("settings have a format; those of release 0.1.0 have none and are read", async () => {
  const folder = await temporaryFolder();
  const path = join(folder, "member.json");
  await writeFile(path, JSON.stringify(FIRST_FORMAT));
  expect(await readNodeSettings(folder)).toEqual(FIRST_FORMAT);
  await writeNodeSettings(folder, FIRST_FORMAT);
  expect(JSON.parse(await readFile(path, "utf8"))).toEqual({ format: 1, ...FIRST_FORMAT });
  expect(await readNodeSettings(folder)).toMatchObject(FIRST_FORMAT);
});

test("settings of a newer release are refused as such", async () => {
  const folder = await temporaryFolder();
  await writeFile(join(folder, "member.json"), '{"format":2,"nodes":[]}');
  await expect(readNodeSettings(folder)).rejects.toThrow(
    /member\.json was written by a newer release of skepd \(format 2; this one reads up to 1\)/,
  );
});

test("the record of the former node has a format, and a newer one is ignored", async () => {
  const folder = await temporaryFolder();
  const path = join(folder, "former-member.json");
  await writeFile(path, '{"nodeId":"n1"}');
  expect(await readFormerNode(folder, silentLogger)).toEqual({ nodeId: "n1" });
  await writeFormerNode(folder, { nodeId: "n2" });
  expect(JSON.parse(await readFile(path, "utf8"))).toEqual({ format: 1, nodeId: "n2" });
  await writeFile(path, '{"format":2,"nodeId":"n1"}');
  expect(await readFormerNode(folder, silentLogger)).toBeUndefined();
});
