/** The manual that `skep docs` and the dashboard show: its pages, and where their links lead. */
import type { ManualFiles } from "../docker-api/manual-files.js";
import { linkedPath, pathsNamed, presentPlace, topicOf } from "./core/topics.js";

export interface Page {
  /** A `file` is an example or a template. A `folder` lists the files below it, in Markdown. */
  readonly kind: "markdown" | "file" | "folder";
  readonly path: string;
  readonly topic: string;
  readonly title: string;
  readonly text: string;
}

export interface PageLink {
  readonly page: Page;
  /** The name of a section; empty for the whole page. */
  readonly section: string;
}

export class Manual {
  readonly #files: ManualFiles;
  /** The paths of the texts and of their folders. */
  readonly #paths: readonly string[];
  readonly #pages = new Map<string, Page>();

  constructor(files: ManualFiles) {
    this.#files = files;
    const paths = Object.keys(files.texts);
    this.#paths = [...paths, ...new Set(paths.flatMap(foldersAbove))];
  }

  /** The pages in Markdown. */
  pages(): Page[] {
    return this.#paths.filter((path) => path.endsWith(".md")).map((path) => this.#pageAt(path));
  }

  /** @returns several pages if the name is ambiguous */
  pagesNamed(name: string): Page[] {
    return pathsNamed(name, this.#paths).map((path) => this.#pageAt(path));
  }

  /**
   * Also accepts the names that pages and sections had in earlier releases.
   * @param section is empty for the whole page. The page need not have it.
   * @returns several places if the name is ambiguous
   */
  placesNamed(name: string, section: string): PageLink[] {
    const place = presentPlace({ name, section }, this.#paths);
    return this.pagesNamed(place.name).map((page) => ({ page, section: place.section }));
  }

  /** Says whether any page has this text, in upper or lower case. */
  mentions(text: string): boolean {
    return this.pages().some((page) => page.text.toLowerCase().includes(text.toLowerCase()));
  }

  /** @returns undefined for a link that leaves the manual */
  follow(from: Page, href: string): PageLink | undefined {
    const [link = "", section = ""] = href.split("#");
    const path = linkedPath(from.path, link);
    return this.#paths.includes(path) ? { page: this.#pageAt(path), section } : undefined;
  }

  pictureUrl(from: Page, href: string): string | undefined {
    const path = linkedPath(from.path, href);
    const picture = this.#files.pictures[path];
    if (picture === undefined) return undefined;
    const type = path.endsWith(".svg") ? "image/svg+xml" : "image/png";
    return `data:${type};base64,${picture}`;
  }

  #pageAt(path: string): Page {
    const page = this.#pages.get(path) ?? this.#readPage(path);
    this.#pages.set(path, page);
    return page;
  }

  #readPage(path: string): Page {
    const topic = topicOf(path, this.#paths);
    const text = this.#files.texts[path];
    if (text === undefined)
      return { kind: "folder", path, topic, title: path, text: this.#listFolder(path) };
    if (!path.endsWith(".md")) return { kind: "file", path, topic, title: path, text };
    return { kind: "markdown", path, topic, title: titleOf(text) ?? path, text };
  }

  #listFolder(folder: string): string {
    const parentLength = folder.lastIndexOf("/") + 1;
    const items = Object.keys(this.#files.texts)
      .filter((path) => path.startsWith(`${folder}/`))
      .map((path) => `- [${this.#pageAt(path).title}](${path.slice(parentLength)})`);
    return `# ${folder}\n\n${items.join("\n")}\n`;
  }
}

/**
 * Lists the folders above a path, except the top one: a user who asks for `deploy` does not mean
 * that folder.
 */
function foldersAbove(path: string): string[] {
  const folder = path.slice(0, Math.max(0, path.lastIndexOf("/")));
  return folder.includes("/") ? [folder, ...foldersAbove(folder)] : [];
}

function titleOf(markdown: string): string | undefined {
  return /^# (.*)/m.exec(markdown)?.[1]?.replaceAll("`", "");
}
