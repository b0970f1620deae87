/** Requests to the API. Paths are relative, because `skep dashboard` serves it below a secret prefix. */
import type {
  ApiRoute,
  JsonRoute,
  LineOf,
  ResponseOf,
  RouteWith,
} from "../../shared/api-routes.js";
import type { ErrorResponse } from "../../shared/docker-api/replies.js";
import {
  type OptionsArgument,
  type Query,
  type RouteInput,
  routeUrl,
  splitRoute,
} from "../../shared/route-request.js";
import { readLines } from "./streams.js";

type RequestArguments<R extends ApiRoute> = OptionsArgument<RouteInput<NoInfer<R>>>;

/** A request that can be sent many times. Two sources with the same URL read the same data. */
export interface Source<T> {
  readonly url: string;
  /** @throws Error with the API's message */
  readonly read: (signal?: AbortSignal) => Promise<T>;
}

/** The lines of a stream, in the pieces in which they arrive. */
export type Lines<T> = AsyncIterable<readonly T[]>;

/** @throws Error with the API's message */
export function request<R extends JsonRoute>(
  route: R,
  ...input: RequestArguments<R>
): Promise<ResponseOf<R>> {
  return jsonOf(route, ...input).read();
}

export function jsonOf<R extends JsonRoute>(
  route: R,
  ...[input]: RequestArguments<R>
): Source<ResponseOf<R>> {
  return sourceOf(route, input, async (response) => {
    const text = await response.text();
    return (text === "" ? undefined : JSON.parse(text)) as ResponseOf<R>;
  });
}

export function jsonLinesOf<R extends RouteWith<"lines">>(
  route: R,
  ...[input]: RequestArguments<R>
): Source<Lines<LineOf<R>>> {
  return sourceOf(route, input, async function* (response) {
    for await (const lines of readLines(response))
      yield lines.map((line) => JSON.parse(line) as LineOf<R>);
  });
}

export function textLinesOf<R extends RouteWith<"download">>(
  route: R,
  ...[input]: RequestArguments<R>
): Source<Lines<string>> {
  return sourceOf(route, input, readLines);
}

export function openWebSocket<R extends RouteWith<"connection">>(
  route: R,
  ...[input]: RequestArguments<R>
): WebSocket {
  const { href } = new URL(`.${routeUrl(route, input)}`, location.href);
  return new WebSocket(href.replace(/^http/, "ws"));
}

function sourceOf<T>(
  route: ApiRoute,
  input: { readonly body?: unknown; readonly query?: Query } | undefined,
  parse: (response: Response) => T | Promise<T>,
): Source<T> {
  const { method } = splitRoute(route);
  const url = `.${routeUrl(route, input)}`;
  const content = method === "POST" && {
    headers: { "content-type": "application/json" },
    body: JSON.stringify(input?.body ?? {}),
  };
  const read = async (signal: AbortSignal | null = null): Promise<T> => {
    const response = await fetch(url, { method, cache: "no-store", signal, ...content });
    if (response.ok) return await parse(response);
    const answer = (await response.json().catch(() => ({}))) as Partial<ErrorResponse>;
    // The prefix is there for the clients of Docker.
    const message = answer.message?.replace(/^rpc error: code = \w+ desc = /, "");
    throw new Error(message ?? `status ${response.status}`);
  };
  return { url, read };
}

export function messageOf(error: unknown): string {
  // `fetch` reports a failed connection only as a `TypeError`.
  return error instanceof TypeError ? "the connection failed" : (error as Error).message;
}
