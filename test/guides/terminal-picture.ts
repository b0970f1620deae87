/** Draws a command and its output as a terminal, in SVG. */
import { wrapMessage } from "../../cli/output/wrap.js";

const COLUMNS = 96;
const FONT_SIZE = 14;
/** Enough for the common monospace fonts at that size. */
const COLUMN_WIDTH = 8.5;
const LINE_HEIGHT = 20;
const MARGIN = 20;

/** The classes of the lines that stand out. The terminal itself shows no colours there. */
const HIGHLIGHTS = [
  { name: "command", pattern: /^\$ / },
  { name: "result", pattern: / is (?:now at release|routed at) / },
];

export function terminalPicture(command: string, output: string): string {
  const lines = [`$ ${command}`, ...output.split("\n")].flatMap((line) =>
    line.length > COLUMNS ? wrapMessage(line, COLUMNS) : [line],
  );
  const width = 2 * MARGIN + COLUMNS * COLUMN_WIDTH;
  const height = 2 * MARGIN + lines.length * LINE_HEIGHT;
  return `<svg xmlns="http://www.w3.org/2000/svg" width="${width}" height="${height}" viewBox="0 0 ${width} ${height}" role="img">
  <!-- test/pictures.test.ts generates this file from the output in docs/tutorial/shop.md. -->
  <title>${escaped(command)}</title>
  <style>
    text { font: ${FONT_SIZE}px ui-monospace, Menlo, Consolas, "DejaVu Sans Mono", monospace; fill: #c9d1d9; }
    .command { fill: #f5b544; font-weight: bold; }
    .result { fill: #6fdd8b; }
  </style>
  <rect width="${width}" height="${height}" rx="8" fill="#1b2029"/>
${lines.map(textElement).join("\n")}
</svg>
`;
}

function textElement(line: string, row: number): string {
  const text = line.trimStart();
  // SVG drops the spaces at the beginning of a text.
  const x = MARGIN + (line.length - text.length) * COLUMN_WIDTH;
  const y = MARGIN + FONT_SIZE + row * LINE_HEIGHT;
  const highlight = HIGHLIGHTS.find(({ pattern }) => pattern.test(line));
  const classAttribute = highlight === undefined ? "" : ` class="${highlight.name}"`;
  return `  <text x="${x}" y="${y}"${classAttribute}>${escaped(text)}</text>`;
}

function escaped(text: string): string {
  return text.replaceAll("&", "&amp;").replaceAll("<", "&lt;");
}
