import { execFileSync } from "node:child_process";
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { expect, onTestFinished, test } from "vitest";

import { describeIf } from "../../../test/setup/requirements.js";
import { buildPackage, contentVersion, type PackageOptions } from "./host-package.js";

const SYSTEM = new URL("../../../deploy/debian/", import.meta.url);
const BUNDLE = new Map([
  ["cli/main.js", Buffer.from("#!/usr/bin/env node\ncode")],
  ["node/main.js", Buffer.from("#!/usr/bin/env node\nmore code")],
  ["sbom.cdx.json", Buffer.from('{ "components": [{ "name": "ws" }] }')],
  ...readdirSync(SYSTEM).map(
    (name) => [`system/${name}`, readFileSync(new URL(name, SYSTEM))] as const,
  ),
]);
const OPTIONS: PackageOptions = {
  bundle: BUNDLE,
  runtime: { program: Buffer.from("odd"), license: Buffer.from("licence"), version: "24.1.0" },
  format: "deb",
  architecture: "arm64",
  version: "0.3.0~abc",
  compression: "gzip",
  time: 1_700_000_000,
};

test("the version changes with the code and with the runtime", () => {
  const changed = new Map([...BUNDLE, ["cli/main.js", Buffer.from("#!/usr/bin/env node\nother")]]);
  const versions = [
    contentVersion(BUNDLE, "v24"),
    contentVersion(changed, "v24"),
    contentVersion(BUNDLE, "v26"),
  ];
  expect(new Set(versions).size).toBe(3);
});

test("a host's own copy of the programs has the version that it was installed as", () => {
  const installed = new Map([
    ...BUNDLE,
    ["cli/main.js", Buffer.from("#!/usr/lib/skep/node\ncode")],
  ]);
  expect(contentVersion(installed, "v24")).toBe(contentVersion(BUNDLE, "v24"));
});

test("the files for other systems replace no folder and no settings", async () => {
  const input = await buildPackage({ ...OPTIONS, format: "files" });
  const paths = execFileSync("tar", ["-tzf", "-"], { input, encoding: "utf8" }).trim().split("\n");
  expect(paths).toContain("./usr/lib/systemd/system/skepd.service");
  expect(paths.filter((path) => path.endsWith("/") || !path.startsWith("./usr/"))).toEqual([]);
});

test("the slice of the daemons grants the memory that they protect", async () => {
  const input = await buildPackage({ ...OPTIONS, format: "files" });
  const protectedMebibytes = (path: string): number => {
    const args = ["-xzOf", "-", `./usr/lib/systemd/system/${path}`];
    const unit = execFileSync("tar", args, { input, encoding: "utf8" });
    return Number(/^MemoryMin=(\d+)M$/m.exec(unit)?.[1]);
  };
  const daemons = [
    protectedMebibytes("skepd.service"),
    protectedMebibytes("docker.service.d/10-skep.conf"),
    protectedMebibytes("containerd.service.d/10-skep.conf"),
  ];
  expect(Math.min(...daemons)).toBeGreaterThan(0);
  expect(protectedMebibytes("system.slice.d/10-skep.conf")).toBe(daemons.reduce((a, b) => a + b));
});

describeIf("dpkg", existsSync("/usr/bin/dpkg-deb") ? undefined : "dpkg is not installed", () => {
  test("reads the Debian package, which is the same each time", async () => {
    const folder = mkdtempSync(join(tmpdir(), "skep-package-"));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    const content = await buildPackage(OPTIONS);
    expect(await buildPackage(OPTIONS)).toEqual(content);
    writeFileSync(join(folder, "skep.deb"), content);
    const dpkg = (...args: string[]) =>
      execFileSync("dpkg-deb", args, { cwd: folder, encoding: "utf8" });
    expect(dpkg("--field", "skep.deb")).toMatch(
      /^Version: 0.3.0~abc\nArchitecture: arm64\n[^]*Installed-Size: \d+\n/m,
    );
    // Pools need btrfs, and the fence needs nft.
    expect(dpkg("--field", "skep.deb", "Depends").split(", ")).toEqual(
      expect.arrayContaining(["btrfs-progs", "nftables"]),
    );
    expect(dpkg("--contents", "skep.deb")).toMatch(/^-rwxr-xr-x .* \.\/usr\/lib\/skep\/node$/m);
    dpkg("--extract", "skep.deb", "root");
    expect(readdirSync(join(folder, "root/usr/bin"))).toEqual(["skep", "skep-aws", "skepd"]);
    const bill = readFileSync(join(folder, "root/usr/share/doc/skep/sbom.cdx.json"), "utf8");
    expect(JSON.parse(bill)).toMatchObject({
      components: [{ name: "ws" }, { name: "node", version: "24.1.0" }],
    });
    expect(readFileSync(join(folder, "root/usr/bin/skep"), "utf8")).toBe(
      "#!/usr/lib/skep/node\ncode",
    );
  });
});
