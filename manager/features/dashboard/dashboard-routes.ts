/** `GET /dashboard`: the files of the dashboard, and the manual that it shows. */
import { readFile } from "node:fs/promises";
import { extname } from "node:path";

import type { ManualFiles } from "../../../shared/docker-api/manual-files.js";
import { pathId } from "../../api/request-input.js";
import { RawResponse, type Route, route, type RouteReply } from "../../api/route.js";

/** These paths are relative to the bundled `skepd`. */
const FOLDER = new URL("../dashboard/", import.meta.url);
const MANUAL = new URL("../manual.json", import.meta.url);
const FILE_NAME = /^[\w-]+\.\w+$/;
const TYPES: Readonly<Record<string, string>> = {
  ".css": "text/css; charset=utf-8",
  ".html": "text/html; charset=utf-8",
  ".js": "text/javascript; charset=utf-8",
};
const HEADERS = {
  // The terminal creates style elements.
  "content-security-policy":
    "default-src 'self'; img-src data:; style-src 'self' 'unsafe-inline'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'",
  // The address of `skep dashboard` is a secret.
  "referrer-policy": "no-referrer",
};

export const dashboardRoutes: readonly Route[] = [
  route("GET /dashboard", {
    role: "viewer",
    handle: async (_request, context, reply) => {
      // This throws on a host that is not a manager.
      context.host.manager();
      return await sendFile(reply, "index.html", "no-store");
    },
  }),

  route("GET /dashboard/manual.json", {
    role: "viewer",
    handle: async () => JSON.parse(await readFile(MANUAL, "utf8")) as ManualFiles,
  }),

  // The names of these files contain a hash of their content.
  route("GET /dashboard/:id", {
    role: "viewer",
    handle: (request, _context, reply) =>
      sendFile(reply, pathId(request), "private, max-age=31536000, immutable"),
  }),
];

async function sendFile(
  reply: RouteReply,
  name: string,
  caching: string,
): Promise<Buffer | RawResponse> {
  const type = FILE_NAME.test(name) ? TYPES[extname(name)] : undefined;
  const stored = type && (await readFile(new URL(name, FOLDER)).catch(() => undefined));
  if (!stored) return new RawResponse({ status: 404, body: { message: "page not found" } });
  reply.headers({ ...HEADERS, "cache-control": caching, "content-type": type });
  return stored;
}
