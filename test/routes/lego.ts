/** Debian's lego, also as an image with the name of the official one, which laboratories cannot pull. */
import { mkdirSync, symlinkSync } from "node:fs";
import { join } from "node:path";

import { writeArchive } from "../../deploy/demo/shop/archives.js";
import { standInLabel } from "../../deploy/lab/images/stand-ins.js";
import { runProgram } from "../../deploy/lab/run-program.js";
import { provideCached } from "../../deploy/provision/cache.mjs";
import { provideDebianPackages } from "../../deploy/provision/debian-packages.mjs";
import { DEFAULT_LEGO_IMAGE } from "../../shared/model/dns-challenge.js";
import type { Knot } from "./knot.js";

const SUITE = process.env["SKEP_TEST_LEGO_SUITE"];
const RELEASE = SUITE ? { name: `lego-${SUITE}`, suite: SUITE } : { name: "lego" };

/** @returns the folder with the program */
export async function provideLego(): Promise<string> {
  return join(
    await provideDebianPackages({ ...RELEASE, packages: ["lego"], paths: ["usr/bin"] }),
    "usr/bin",
  );
}

/** As in the official image, the program is `/lego`, outside of `PATH`. */
export async function importLegoImage(socket: string): Promise<void> {
  const packages = join(await provideLego(), "..");
  const folder = await provideCached(`${RELEASE.name}-image`, async (scratch) => {
    const [kept, root] = [join(scratch, "archive"), join(scratch, "root")];
    for (const one of [kept, root]) mkdirSync(one);
    symlinkSync("usr/local/bin/lego", join(root, "lego"));
    const recipe = {
      busybox: "included",
      programs: ["lego"],
      symbols: "kept",
      settings: [],
    } as const;
    await writeArchive(join(kept, "lego.tar"), root, recipe, packages);
    return kept;
  });
  const words = [
    "--change=ENV PATH=/bin",
    '--change=ENTRYPOINT ["/lego"]',
    `--change=${standInLabel(DEFAULT_LEGO_IMAGE, "Debian's lego")}`,
    join(folder, "lego.tar"),
  ];
  await runProgram(["docker", "-H", `unix://${socket}`, "import", ...words, DEFAULT_LEGO_IMAGE]);
}

/** The secret for the provider `rfc2136`. */
export function knotCredentials({ key, server }: Knot, secret = key.secret): string {
  return `RFC2136_NAMESERVER=${server}
RFC2136_TSIG_KEY=${key.name}
RFC2136_TSIG_ALGORITHM=${key.algorithm}
RFC2136_TSIG_SECRET=${secret}
`;
}
