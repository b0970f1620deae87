/** Reads the responses of a Docker engine, and writes the queries of requests. */
import type { IncomingHttpHeaders, IncomingMessage } from "node:http";

import { EngineUnavailableError } from "../errors/engine-errors.js";
import { textLines } from "../text-lines.js";

/** The paths of the requests that create an object. */
export const CREATIONS = ["/containers/create", "/networks/create"];

export interface EngineRequest {
  readonly method: string;
  /** The path, without the version prefix. */
  readonly path: string;
  readonly query?: Readonly<Record<string, string | number | boolean>>;
  readonly headers?: Readonly<Record<string, string>>;
  /** An object is sent as JSON. */
  readonly body?: object | string;
  /** Overrides the default deadline. */
  readonly limitMs?: number;
}

/** This is cheaper than Node's `text`, which creates an iterator and a decoder for each response. */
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

/** @throws EngineUnavailableError a line is no JSON, and what the stream throws */
export async function* jsonLines(stream: AsyncIterable<unknown>): AsyncIterable<unknown> {
  for await (const line of textLines(stream as AsyncIterable<Buffer>)) {
    const value = parsed(line);
    if (typeof value === "string")
      throw new EngineUnavailableError("the Docker engine has sent a line that is no JSON");
    if (value !== undefined) yield value;
  }
}

export function queryOf(
  query: Readonly<Record<string, string | number | boolean>> | undefined,
): string {
  if (query === undefined || Object.keys(query).length === 0) return "";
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
