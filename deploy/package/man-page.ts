/** Manual pages, made from the programs' `--help`. */

export interface ManPage {
  readonly name: string;
  readonly section: 1 | 8;
  readonly summary: string;
  readonly help: string;
  /** ISO 8601 date. */
  readonly date: string;
}

/** Writes the page in the format of man(7). */
export function formatManPage({ name, section, summary, help, date }: ManPage): string {
  return [
    `.TH ${name.toUpperCase()} ${section} ${date} Skep`,
    ".SH NAME",
    `${name} \\- ${escaped(summary)}`,
    ".SH USAGE",
    ".nf",
    ...help.trimEnd().split("\n").map(escaped),
    ".fi",
    "",
  ].join("\n");
}

/** A leading dot or quote would be a request; a plain hyphen is typeset as a dash. */
function escaped(line: string): string {
  return line
    .replaceAll("\\", "\\e")
    .replaceAll("-", "\\-")
    .replace(/^(?=[.'])/, "\\&");
}
