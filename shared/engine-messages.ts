/** Reads the responses of a Docker engine, and writes the queries of requests. */
import type { IncomingHttpHeaders, IncomingMessage } from "node:http";

import { textLines } from "./text-lines.js";

/** Node's `text` creates an iterator and a decoder for each response. */
export function readText(response: IncomingMessage): Promise<string> {
  return new Promise((resolve, reject) => {
    if (response.destroyed) reject(response.errored ?? new Error("the response has ended"));
    const chunks: Buffer[] = [];
    response
      .on("data", (chunk: Buffer) => chunks.push(chunk))
      .on("end", () => resolve(Buffer.concat(chunks).toString()))
      .on("error", reject);
  });
}

export async function* jsonLines(stream: IncomingMessage): AsyncIterable<unknown> {
  for await (const line of textLines(stream)) if (line.trim() !== "") yield JSON.parse(line);
}

export function queryOf(
  query: Readonly<Record<string, string | number | boolean>> | undefined,
): string {
  if (query === undefined) return "";
  const fields = new URLSearchParams();
  for (const [name, value] of Object.entries(query)) fields.append(name, String(value));
  return `?${fields.toString()}`;
}

export function parsed(content: string): unknown {
  if (content.trim() === "") return undefined;
  if (content === "OK") return content; // the response to a ping, too frequent for an exception
  try {
    return JSON.parse(content);
  } catch {
    return content;
  }
}

export function headerOf(headers: IncomingHttpHeaders, name: string): string | undefined {
  const value = headers[name];
  return value === undefined ? undefined : String(value);
}
