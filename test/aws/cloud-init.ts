/** The user-data of EC2 instances, and Debian's cloud-init to check and to run it. */
import { readFileSync } from "node:fs";
import { join } from "node:path";

import { provideDebianPackages } from "../../deploy/provision/debian-packages.mjs";

export const USER_DATA = readFileSync(
  new URL("../../deploy/aws/user-data.yaml", import.meta.url),
  "utf8",
);

const LIBRARIES = [
  ...["attr", "jsonschema", "pyrsistent", "yaml", "configobj", "jinja2", "markupsafe", "jsonpatch"],
  ...["json-pointer", "oauthlib", "requests", "urllib3", "certifi", "chardet", "idna", "six"],
];

export interface UserData {
  readonly write_files: readonly { readonly path: string; readonly content: string }[];
  readonly runcmd: readonly (readonly string[])[];
}

/** As the template does it. A name without a value stands for itself. */
export function fillUserData(values: Readonly<Record<string, string>>): string {
  return USER_DATA.replaceAll(/\$\{(\w+)\}/g, (_all, name: string) => values[name] ?? name);
}

/** @returns commands that run them; they are not installed */
export async function provideCloudInit(): Promise<
  Readonly<Record<"cloudInit" | "shellcheck", readonly [string, ...string[]]>>
> {
  const root = await provideDebianPackages({
    name: "cloud-config-checkers",
    packages: ["cloud-init", "shellcheck", ...LIBRARIES.map((name) => `python3-${name}`)],
    paths: ["usr"],
  });
  const libraries = `PYTHONPATH=${join(root, "usr/lib/python3/dist-packages")}`;
  return {
    cloudInit: ["env", libraries, "/usr/bin/python3", "-m", "cloudinit.cmd.main"],
    shellcheck: [join(root, "usr/bin/shellcheck")],
  };
}
