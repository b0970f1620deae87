// What `scripts/bundle.mjs` has built.
import { spawnSync } from "node:child_process";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";

import { expect, test } from "vitest";

import { readBundle } from "../../cli/cluster/package/host-package.js";
import { BUNDLE } from "../../deploy/lab/built-programs.js";
import { ROOT } from "../../deploy/package/package-error.js";
import { installedPackages } from "./installed-packages.js";

const FILES = new Map([...readBundle(BUNDLE)].map(([path, bytes]) => [path, bytes.toString()]));

/** The bundler's comment before a module of a library, up to the library's folder. */
const SOURCE = /(?<=^\/\/ (?:\.\.\/)?)\S*node_modules\/(?:@[^/]+\/)?[^/]+/gm;
const FOLDERS = new Set([...FILES.values()].flatMap((code) => code.match(SOURCE) ?? []));
const LIBRARIES = installedPackages().filter(({ folder }) => FOLDERS.has(folder));

test("the bill of materials has each version whose code is in the programs or the dashboard", () => {
  const { components } = JSON.parse(FILES.get("sbom.cdx.json")!) as {
    components: { purl: string }[];
  };
  expect(new Set(components.map(({ purl }) => decodeURIComponent(purl)))).toEqual(
    new Set(LIBRARIES.map(({ manifest }) => `pkg:npm/${manifest.name}@${manifest.version}`)),
  );
  expect([...FOLDERS]).toEqual(
    expect.arrayContaining(["node_modules/@grpc/grpc-js", "node_modules/preact"]),
  );
});

test("the licences and notices of the libraries are verbatim", () => {
  const licenses = FILES.get("LICENSES.txt")!;
  const paths = LIBRARIES.flatMap(({ folder }) =>
    readdirSync(join(ROOT, folder))
      .filter((name) => /^(licen[cs]e|notice|copying)/i.test(name))
      .map((name) => join(ROOT, folder, name)),
  );
  expect(paths).toContain(join(ROOT, "node_modules/@grpc/grpc-js/LICENSE"));
  expect(paths.filter((path) => !licenses.includes(readFileSync(path, "utf8").trim()))).toEqual([]);
});

test("a licence that is only in a README is included", () => {
  const entries = FILES.get("LICENSES.txt")!.split(/^Name: /m);
  expect(entries.find((entry) => entry.startsWith("agent-base\n"))).toContain("Copyright (c)");
});

test("the probe of ports, which hosts get as text, needs no other file", () => {
  const args = ["--input-type=commonjs", "--eval", FILES.get("cli/cluster/port-probe-main.js")!];
  const result = spawnSync(process.execPath, args, { cwd: "/", input: "", encoding: "utf8" });
  expect(result).toMatchObject({ status: 0, stderr: "" });
});

test.each([
  ["cli/main.js", "--version"],
  ["node/main.js", "--version"],
  ["aws/main.js", "--version"],
  // It ends at once, because its input is empty.
  ["manager/features/routes/certificates/acme-main.js"],
])("%s gives each address of a host name more than a second to connect", (program, ...args) => {
  const report = `import net from "node:net";
    process.on("exit", () => console.log("attempt:", net.getDefaultAutoSelectFamilyAttemptTimeout()));`;
  const preload = `--import=data:text/javascript,${encodeURIComponent(report)}`;
  const options = { input: "", encoding: "utf8" } as const;
  const { stdout } = spawnSync(
    process.execPath,
    [preload, join(BUNDLE, program), ...args],
    options,
  );
  expect(Number(/^attempt: (\d+)$/m.exec(stdout)?.[1])).toBeGreaterThan(1_000);
});
