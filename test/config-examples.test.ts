/** The examples of skepd's configuration file: in the packages, and in the user-data for cloud-init. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { hostname, tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";

import { afterAll, describe, expect, test } from "vitest";
import { parse } from "yaml";

import {
  configurableOptions,
  DEFAULT_CONFIG_PATH,
  isRepeatable,
} from "../node/config/config-file.js";
import { flagParser, type Flags, readFlags } from "../node/config/flags.js";

const folder = mkdtempSync(join(tmpdir(), "skep-config-"));
afterAll(() => {
  rmSync(folder, { recursive: true });
});

const EXAMPLE = fileURLToPath(new URL("../deploy/config/skepd.yaml", import.meta.url));

function flagsWith(content: string): Promise<Flags> {
  const path = join(folder, "skepd.yaml");
  writeFileSync(path, content);
  return readFlags(["--config", path]);
}

test("the user-data in docs/reference/vms.md contains a valid file", async () => {
  const page = readFileSync(new URL("../docs/reference/vms.md", import.meta.url), "utf8");
  const [, userData = ""] = /^```yaml\n(#cloud-config\n.*?)^```$/ms.exec(page) ?? [];
  const { write_files: files } = parse(userData) as {
    readonly write_files: readonly { readonly path: string; readonly content: string }[];
  };
  expect(files[0]?.path).toBe(DEFAULT_CONFIG_PATH);
  expect(await flagsWith(files[0]?.content ?? "")).toMatchObject({
    joinFrom: "/mnt/skep",
    joinRole: "manager",
  });
});

describe("deploy/config/skepd.yaml", () => {
  const options = [...configurableOptions(flagParser()).values()];
  const lines = readFileSync(EXAMPLE, "utf8").split("\n");
  const settings = new Map(
    lines.flatMap((line) => {
      const [, key, value] = /^#([a-z-]+): (.+)$/.exec(line) ?? [];
      return key === undefined ? [] : [[key, value ?? ""] as const];
    }),
  );

  test("has every flag, commented out", async () => {
    expect([...settings.keys()]).toEqual(options.map((option) => option.name()));
    expect(await readFlags(["--config", EXAMPLE])).toEqual({
      ...flagParser().opts(),
      config: EXAMPLE,
    });
  });

  test.each(options)("has the default of $long", async (option) => {
    const name = option.attributeName();
    const value = settings.get(option.name()) ?? "";
    const read = (await flagsWith(`${option.name()}: ${value}`)) as unknown as typeof settings;
    const { defaultValue } = option;
    // An example stands for what differs between hosts.
    if (defaultValue === undefined || defaultValue === hostname()) expect(value).not.toBe("");
    else expect(Object.entries(read)).toContainEqual([name, defaultValue]);
    expect(isRepeatable(option)).toBe(value.startsWith("["));
  });
});
