import { minVersion, satisfies } from "semver";
import { expect, test } from "vitest";

import { installedPackages, manifestIn } from "./installed-packages.js";

const PACKAGES = installedPackages();

test("every package supports the oldest Node.js that Skep supports", () => {
  const oldest = minVersion(manifestIn(".").engines!.node!)!;
  const unfit = PACKAGES.filter(
    ({ manifest }) => !satisfies(oldest, manifest.engines?.node ?? "*"),
  );
  expect(unfit.map(({ folder }) => folder)).toEqual([]);
});

test("the lock file has the Node.js that each package declares", () => {
  const edited = PACKAGES.filter((one) => one.locked.engines?.node !== one.manifest.engines?.node);
  expect(edited.map(({ folder }) => folder)).toEqual([]);
});
