import { readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { describe, expect, test } from "vitest";

import type { ManualFiles } from "../../shared/docker-api/manual-files.js";
import { runSkep, type SkepOptions, type SkepRun } from "../../test/setup/run-skep.js";
import { temporaryFolder } from "../../test/test-host.js";
import { MANUAL_FILE } from "./docs.js";

const ROUTES = `<!-- generated -->

# Routes

A **route** gives a service an address, with \`x-route\`. See
[the backups](../guides/backups.md#restore), [DNS](#dns) and [ACME](https://example.org/acme).

## DNS

1. Run this:

   \`\`\`sh
   # no heading
   skep route ls
   \`\`\`

2. Copy [the example](../../deploy/examples/dns/update.sh).

### Lost hosts

![A map](../images/map.png)

## Lost certificates

| state | meaning |
| ----- | ------- |
| ready | The certificate is valid, and each router has loaded it. |
| failing | no DNS |
`;

const SCRIPT = "#!/bin/sh\n# *not* Markdown\n";

const FILES: ManualFiles = {
  texts: {
    "CHANGELOG.md": "# Changelog\n\n## Fixes\n\nnew\n\n## Fixes\n\nold\n",
    "deploy/examples/dns/update.sh": SCRIPT,
    "docs/README.md": "# Manual\n\n[a](reference/routes.md) [b](reference/backups.md)\n",
    "docs/reference/backups.md": "# How backups work\n",
    "docs/reference/routes.md": ROUTES,
    "docs/design/routes.md": "# Design: routes\n",
    "docs/guides/backups.md": "# Back up volumes\n\n## Restore\n",
    "docs/tutorial/shop.md": "# A shop\n",
  },
  pictures: { "docs/images/map.png": Buffer.from("picture").toString("base64") },
};

/** No daemon listens at the socket. */
function skep(line: string, options: Partial<SkepOptions> = {}): Promise<SkepRun> {
  const files = { [MANUAL_FILE]: JSON.stringify(FILES) };
  return runSkep(line.split(" "), { socketPath: "/nonexistent/skep.sock", files, ...options });
}

test("without a topic, the pages are listed in the order of the contents", async () => {
  expect((await skep("docs")).stdout).toBe(`\
Run 'skep docs TOPIC [SECTION]' to read a page, or 'skep docs WORDS' to search.

Tutorials:
  shop               A shop

Guides:
  guides/backups     Back up volumes

Reference:
  routes             Routes
  reference/backups  How backups work
  changelog          Changelog
  contents           Manual

Design:
  design/routes      Design: routes
`);
});

describe("a page", () => {
  test("is plain in a pipe, and its links are commands", async () => {
    expect((await skep("docs routes")).stdout).toBe(`\
Routes
======

A route gives a service an address, with \`x-route\`. See the backups
(skep docs guides/backups restore), DNS (skep docs routes dns) and ACME
(https://example.org/acme).

DNS
---

1. Run this:

       # no heading
       skep route ls

2. Copy the example (skep docs deploy/examples/dns/update.sh).

Lost hosts
~~~~~~~~~~

[Picture: A map]

Lost certificates
-----------------

state     meaning
-------   --------------------------------------------------------
ready     The certificate is valid, and each router has loaded it.
failing   no DNS
`);
  });

  test("has styles at a terminal, unless the user declines them", async () => {
    expect((await skep("docs routes", { columns: 80 })).stdout).toContain(
      "A \u001B[1mroute\u001B[22m gives a service an address, with \u001B[36mx-route\u001B[39m.",
    );
    const declined = await skep("docs routes", { columns: 80, env: { NO_COLOR: "1" } });
    expect(declined.stdout).toBe((await skep("docs routes")).stdout);
  });

  test("has its tables wrapped to the terminal", async () => {
    const options = { columns: 40, env: { TERM: "dumb" } };
    expect((await skep("docs routes lost-certificates", options)).stdout).toContain(`\
state     meaning
-------   ------------------------------
ready     The certificate is valid, and
          each router has loaded it.

failing   no DNS
`);
  });
});

test.each([
  ["routes dns", /^DNS\n[^]*A map\]\n$/],
  ["routes Lost Hosts", /^Lost hosts\n[^]*A map\]\n$/],
  ["routes certificates", /^Lost certificates\n/],
  ["docs/reference/routes.md#lost-hosts", /^Lost hosts\n/],
  ["reference/routes", /^Routes\n/],
  ["design/routes", /^Design: routes\n/],
  ["CHANGELOG fixes", /new\n$/],
  ["changelog fixes-1", /old\n$/],
  ["guides", /- Back up volumes \(skep docs guides\/backups\)/],
  ["deploy/examples/", /\(skep docs deploy\/examples\/dns\/update.sh\)/],
  ["deploy/examples/dns/update.sh", /^#!\/bin\/sh\n# \*not\* Markdown\n$/],
])("skep docs %s", async (args, shown) => {
  expect((await skep(`docs ${args}`)).stdout).toMatch(shown);
});

test.each([
  [
    "backups",
    'several pages are called "backups":\n  skep docs reference/backups  How backups work\n  skep docs guides/backups     Back up volumes',
  ],
  ["shpo", 'the manual has no page "shpo", but these come close:\n  skep docs shop  A shop'],
  [
    "guides/loading",
    'the manual has no page "guides/loading", but these come close:\n  skep docs routes  Routes',
  ],
  ["purple cows", `the manual has nothing about "purple cows" ('skep docs' lists the pages)`],
  ["constructor", `the manual has no page "constructor" ('skep docs' lists the pages)`],
  [
    "routes lost",
    'several sections match "lost":\n  skep docs routes lost-hosts\n  skep docs routes lost-certificates',
  ],
  ["routes dms", `the page routes has no section "dms" (did you mean 'skep docs routes dns'?)`],
  [
    "guides/backups keys",
    'the page guides/backups has no section "keys", but these:\n  skep docs guides/backups restore',
  ],
  ["shop keys", "the page shop has no sections"],
  ["--export manual shop", "--export writes all pages, and takes no topic"],
])("skep docs %s fails", async (args, message) => {
  expect(await skep(`docs ${args}`)).toEqual({ status: 1, stdout: "", stderr: `${message}\n` });
});

describe("a search", () => {
  test("shows the command for the section, the title of the page, and the line that matches", async () => {
    expect(await skep("docs which certificates are valid?")).toEqual({
      status: 0,
      stderr: "",
      stdout: `\
skep docs routes lost-certificates
    Routes
    ready: The certificate is valid, and each router has loaded it.
`,
    });
  });

  test("cuts a long line around the word", async () => {
    const { stdout } = await skep("docs loaded", { columns: 40 });
    expect(stdout).toContain("\n    … and each router has loaded it.\n");
  });

  test("may begin with the name of a page, and ranks a guide before a design page", async () => {
    const { stdout } = await skep("docs routes restore");
    expect(stdout).toMatch(/skep docs guides\/backups[^]*skep docs design\/routes/);
  });
});

test.each([
  ["c", ["changelog", "contents"]],
  ["routes lost", ["lost-certificates", "lost-hosts"]],
  ["backups r", []],
])("skep docs %s is completed", async (typed, words) => {
  const { stdout } = await skep(`__complete docs ${typed}`);
  expect(stdout).toBe(`${words.map((word) => `${word}\t\n`).join("")}:space\n`);
});

test("--export writes scripts and pictures, and overwrites nothing", async () => {
  const folder = join(await temporaryFolder(), "manual");
  expect(await skep(`docs --export ${folder}`)).toMatchObject({ status: 0 });
  const script = join(folder, "deploy/examples/dns/update.sh");
  expect(readFileSync(script, "utf8")).toBe(SCRIPT);
  expect(statSync(script).mode & 0o100).toBe(0o100);
  expect(readFileSync(join(folder, "docs/images/map.png"), "utf8")).toBe("picture");
  expect(await skep(`docs --export ${folder}`)).toMatchObject({
    status: 1,
    stderr: `cannot write the manual to "${folder}": the directory is not empty\n`,
  });
});

test("--export says why a path cannot be its directory", async () => {
  const file = join(await temporaryFolder(), "file");
  writeFileSync(file, "");
  for (const [path, reason] of [
    [file, "it exists, and is not a directory"],
    [join(file, "manual"), "a part of the path is not a directory"],
    ["", "the name of the directory is empty"],
  ] as const)
    expect(await skep(`docs --export=${path}`)).toMatchObject({
      status: 1,
      stderr: `cannot write the manual to "${path}": ${reason}\n`,
    });
});
