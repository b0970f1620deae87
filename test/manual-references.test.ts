// What users read names the manual by a command that works, and never by a path in the repository.
// Former names still lead to a page, and the search answers the readers' questions.
import { readdirSync, readFileSync } from "node:fs";
import { basename, join, relative } from "node:path";

import { expect, test } from "vitest";

import { findTopic } from "../cli/docs/find-topic.js";
import { PageRenderer } from "../cli/docs/page-renderer.js";
import { ROOT } from "../scripts/bootstrap.mjs";
import { readManualFiles } from "../scripts/manual-files.mjs";
import { FORMER_NAMES } from "../shared/manual/core/former-names.js";
import { Manual } from "../shared/manual/manual.js";
import { ManualSearch } from "../shared/manual/search.js";
import { parseBlocks } from "../shared/manual/sections.js";
import { CITED_TOPICS } from "../shared/model/docs-command.js";

const FILES = readManualFiles(ROOT);
const MANUAL = new Manual(FILES);
const SEARCH = new ManualSearch(MANUAL);

const PROGRAMS = ["cli", "dashboard", "manager", "node", "shared", "worker", "deploy/aws/host"];
const INSTALLED_ON_HOSTS = ["deploy/config", "deploy/debian", "deploy/package"];

/** The path of a web site does not count. */
const DOCS_PATH = /(?<![\w/.])docs\/[\w-][\w/.-]*/g;
/** The arguments end at a flag, a placeholder in capitals, punctuation, or two spaces. */
const DOCS_CALL = /(?<=skep docs )[a-z][\w/.-]*(?: [a-z][\w-]*)?/g;

/** The comments of the programs are for those who have the repository. */
const PROGRAM_TEXTS = filesIn(PROGRAMS)
  .filter((path) => /\.(tsx?|mjs|html)$/.test(path) && !path.endsWith(".test.ts"))
  .map((path) => ({ path, text: read(path).replaceAll(/^\s*(\/\/|\/?\*).*/gm, "") }));

const SHIPPED_TEXTS = [...Object.keys(FILES.texts), ...filesIn(INSTALLED_ON_HOSTS)]
  .filter((path) => !path.endsWith(".ts"))
  .map((path) => ({ path, text: read(path) }));

test.each(CITED_TOPICS)("messages can cite %s", (cited) => {
  // The dashboard finds a section only by its exact name.
  expect(placeShownBy(cited)).toBe(cited);
});

// The file has the pages of all releases, and the sections and files that their messages name.
test("each name of an earlier release shows a page", () => {
  const released = read("test/released-topics.txt").trim().split("\n");
  const pages = released.filter((name) => name.endsWith(".md"));
  const fullNames = pages.map((path) => path.replaceAll(/^docs\/|\.md$/g, ""));
  const names = [...released, ...fullNames, ...fullNames.map((name) => basename(name))];
  expect(names.filter((name) => placeShownBy(name) === undefined)).toEqual([]);
});

test.each(FORMER_NAMES)("the former name %s shows %s", (former, present) => {
  const [name = "", section = ""] = present.split("#");
  // The dashboard finds a section only by its exact name.
  const place = `${MANUAL.pagesNamed(name)[0]?.topic} ${section}`.trim();
  expect(placeShownBy(former)).toBe(place);
});

test.each([
  ["volumes", "volume-details"],
  ["design/volumes", "design/volumes"],
  ["routes when-a-host-is-lost", "address"],
  ["firewall to open", "firewall ports-to-open"],
  ["docs/aws.md", "aws"],
])("skep docs %s shows %s", (args, place) => {
  expect(placeShownBy(args)).toBe(place);
});

test.each([
  ["How do I put a Compose project on three new VMs, with HTTPS?", "first-site"],
  ["How does my application get a database and a DATABASE_URL?", "database"],
  ["Can I use a managed database?", "database"],
  ["How do I run a migration at each deployment? What if the release then fails?", "migrations"],
  ["Where do my passwords go, and how do I change one?", "secrets"],
  ["What happens to my data when a host dies, and what should I choose?", "data"],
  ["The site is down. Where do I look first?", "troubleshooting"],
  ["How do I read the logs, open a shell, or run a command once?", "logs"],
  ["How do I deploy from CI, and undo a release?", "releases"],
  ["Are my backups working? How do I get yesterday's data back?", "backups"],
  ["How do I patch, add or replace a host, and upgrade Skep?", "maintenance"],
  ["502", "troubleshooting"],
  ["password", "secrets"],
  ["cron", "schedules"],
  ["restore", "restore"],
  ["zero downtime", "zero-downtime"],
  ["high availability", "lost-host"],
  ["self healing", "lost-host"],
  ["failover", "lost-host"],
  ["load balancer", "address"],
  ["getting started", "first-site"],
  ["security updates reboot", "maintenance"],
])("the search for %j finds %s first", (query, topic) => {
  // As `skep docs` does, which shows the page that the words name.
  const { page } = findTopic(MANUAL, query.split(" ")) ?? SEARCH.find(query)[0] ?? {};
  expect(page?.topic).toBe(topic);
});

test.each([
  ["502 error", "502-503-or-504"],
  ["certificate error", "a-certificate-error"],
  ["404 error", "404"],
])("the search for %j finds its section on troubleshooting", (query, section) => {
  const found = SEARCH.find(query).find(({ page }) => page.topic === "troubleshooting");
  expect(found?.section).toContain(section);
});

test("words of a page's title show the page, although the first word is its topic", () => {
  expect(placeShownBy("disaster recovery")).toBe("disaster");
});

test("no message, and no file that users get, names a path in docs/", () => {
  const texts = [...PROGRAM_TEXTS, ...SHIPPED_TEXTS].filter(
    ({ path }) => !path.endsWith(".md") && !path.startsWith("shared/manual/"),
  );
  const found = texts.flatMap(({ path, text }) =>
    (text.match(DOCS_PATH) ?? []).map((named) => `${path}: ${named}`),
  );
  expect(found).toEqual([]);
});

test("each `skep docs TOPIC` in a help text, a page or a file that users get shows a page", () => {
  const calls = [...PROGRAM_TEXTS, ...SHIPPED_TEXTS].flatMap(({ path, text }) =>
    (text.match(DOCS_CALL) ?? []).map((args) => ({ path, args })),
  );
  expect(calls).toContainEqual({ path: "deploy/config/skepd.yaml", args: "access" });
  expect(calls.filter(({ args }) => placeShownBy(args) === undefined)).toEqual([]);
});

test("every page can be shown: its links lead to pages, and its prose fits 80 columns", () => {
  for (const page of MANUAL.pages()) {
    const blocks = parseBlocks(page.text).filter(({ raw }) => !raw.includes("```"));
    const text = new PageRenderer(MANUAL, page, { width: 80, hasStyles: false }).render(blocks);
    const lines = text.split("\n");
    const breakable = lines.filter((line) =>
      /^.{0,20}\w{2} \w/.test(line.replace(/\(skep .*/, "")),
    );
    expect(
      breakable.filter((line) => line.length > 80),
      page.path,
    ).toEqual([]);
    const links = text.match(/(?<=\(skep docs )[^)]+/g) ?? [];
    expect(links.length, page.path).toBeGreaterThanOrEqual(localLinksIn(blocks));
  }
});

test("every picture of a page is in the package, with its media type", () => {
  const types = new Set<string | undefined>();
  for (const page of MANUAL.pages()) {
    for (const [, href = ""] of page.text.matchAll(/!\[[^\]]*\]\(([^)]+)\)/g)) {
      const type = href.endsWith(".svg") ? "image/svg+xml" : "image/png";
      expect(MANUAL.pictureUrl(page, href)?.split(";")[0], href).toBe(`data:${type}`);
      types.add(type);
    }
  }
  expect(types.size).toBe(2);
});

/** @returns the topic and the section that `skep docs` shows, if it shows a page */
function placeShownBy(args: string): string | undefined {
  const found = findTopic(MANUAL, [args]);
  return found && [found.page.topic, found.section?.name].join(" ").trim();
}

function localLinksIn(blocks: readonly { readonly raw: string }[]): number {
  const markdown = blocks.map(({ raw }) => raw).join("");
  return markdown.match(/\]\((?!https?:)[^)]*(?<!\.png|\.svg)\)/g)?.length ?? 0;
}

function filesIn(folders: readonly string[]): string[] {
  return folders
    .flatMap((folder) => readdirSync(join(ROOT, folder), { recursive: true, withFileTypes: true }))
    .filter((entry) => entry.isFile())
    .map((entry) => relative(ROOT, join(entry.parentPath, entry.name)));
}

function read(path: string): string {
  return readFileSync(join(ROOT, path), "utf8");
}
