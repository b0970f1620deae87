/**
 * The names of the manual's pages and sections. `docs/guides/https.md` has the full name `guides/https`, and the
 * short name `https`. Its topic is the short name, unless another page has that too.
 */
import { FORMER_NAMES } from "./former-names.js";

export const CONTENTS_PATH = "docs/README.md";

/** The pages for users. A design page with the same short name gives way to them. */
const USER_PAGE = /^docs\/(?!design\/)/;

/**
 * @param name a short name, a full name, or a path
 * @returns several paths if the name is ambiguous
 */
export function pathsNamed(name: string, paths: readonly string[]): string[] {
  const exact = paths.filter((path) => path === name || fullName(path) === name);
  if (exact.length > 0) return exact;
  const withShortName = paths.filter((path) => shortName(path) === name.toLowerCase());
  const forUsers = withShortName.filter((path) => USER_PAGE.test(path));
  return forUsers.length > 0 ? forUsers : withShortName;
}

export function topicOf(path: string, paths: readonly string[]): string {
  const short = shortName(path);
  if (short === undefined) return fullName(path);
  const named = pathsNamed(presentPlace({ name: short, section: "" }, paths).name, paths);
  return named.length === 1 && named[0] === path ? short : fullName(path);
}

interface Place {
  readonly name: string;
  readonly section: string;
}

/**
 * Translates a name of an earlier release, and returns any other place unchanged. A short name means a
 * present page for users first, then a former page, and only then a design page.
 */
export function presentPlace(asked: Place, paths: readonly string[]): Place {
  const name = fullName(asked.name);
  const movedSection = placeOfFormer(`${name}#${asked.section}`);
  if (movedSection !== undefined) return movedSection;
  const isPresent = pathsNamed(name, paths).some(
    (path) => fullName(path) === name || USER_PAGE.test(path),
  );
  const movedPage = isPresent ? undefined : placeOfFormer(name);
  if (movedPage === undefined) return { name, section: asked.section };
  return asked.section === "" ? movedPage : { name: movedPage.name, section: asked.section };
}

/** @param former a full or short name, which may be followed by `#SECTION` */
function placeOfFormer(former: string): Place | undefined {
  const wanted = former.toLowerCase();
  const entry = FORMER_NAMES.find(([full]) => full === wanted || full.endsWith(`/${wanted}`));
  if (entry === undefined) return undefined;
  const [name = "", section = ""] = entry[1].split("#");
  return { name, section };
}

/** Returns the short name of a page. Other files, and the pages of the examples, have none. */
export function shortName(path: string): string | undefined {
  if (path === CONTENTS_PATH) return undefined;
  return /^(?:docs\/(?:.*\/)?)?([^/]+)\.md$/.exec(path)?.[1]?.toLowerCase();
}

function fullName(path: string): string {
  if (path === CONTENTS_PATH) return "contents";
  return path.startsWith("docs/") ? path.replace(/^docs\/|\.md$/g, "") : path;
}

/** Names a section as GitHub does, so that links work there too. */
export function sectionName(title: string): string {
  return title
    .toLowerCase()
    .replace(/[^\w -]/g, "")
    .replaceAll(" ", "-");
}

/** The path to which a relative link on a page leads. */
export function linkedPath(pagePath: string, link: string): string {
  if (link === "") return pagePath;
  const segments = pagePath.split("/").slice(0, -1);
  for (const segment of link.split("/")) {
    if (segment === "..") segments.pop();
    else if (segment !== "." && segment !== "") segments.push(segment);
  }
  return segments.join("/");
}
