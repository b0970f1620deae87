/** The shop's web server. It stores orders in PostgreSQL, and counts them in Valkey. */
import { randomUUID } from "node:crypto";
import { createServer } from "node:http";

import { Redis } from "ioredis";
import { WebSocketServer } from "ws";

import { query } from "./database.js";

const { CACHE_HOST, VERSION } = process.env;
const PORT = 3000;
/** No new connections arrive after SIGTERM, but earlier ones may still wait to be accepted. */
const DRAIN_MS = 1_000;
const GOING_AWAY = 1001; // RFC 6455, section 7.4.1
const INSERT_LIMIT_MS = 2_000;
/**
 * The key makes a repetition harmless. Unlike `do nothing`, the update is a write, so its commit waits
 * until a standby has the row.
 */
const INSERT = `insert into orders (key, item, version) values ($1, $2, $3)
  on conflict (key) do update set item = excluded.item returning id`;

// Commands fail quickly while the cache is away, and a silent connection is replaced.
const cache = new Redis({
  host: CACHE_HOST,
  enableOfflineQueue: false,
  commandTimeout: 200,
  connectTimeout: 2_000,
  socketTimeout: 2_000,
});
cache.on("error", (error) => console.error(`cache: ${error.message}`));

const server = createServer((request, response) => {
  const send = ({ status, body }) => {
    response.writeHead(status, { "content-type": "application/json" });
    response.end(`${JSON.stringify(body)}\n`);
  };
  answer(request).then(send, (/** @type {unknown} */ error) => {
    console.error(error);
    send({ status: 500, body: { error: "internal error" } });
  });
});
server.listen(PORT, () => console.log(`version ${VERSION} listens on port ${PORT}`));

const echo = new WebSocketServer({ server, path: "/echo" });
echo.on("connection", (socket) => {
  socket.on("message", (data, binary) => socket.send(data, { binary }));
  socket.on("error", (error) => console.error(`WebSocket: ${error.message}`));
});

process.on("SIGTERM", () => setTimeout(stop, DRAIN_MS));

async function answer({ method, url }) {
  const { pathname, searchParams } = new URL(url, "http://shop");
  if (pathname === "/health") return { status: 200, body: { version: VERSION } };
  if (method !== "POST" || pathname !== "/orders") {
    return { status: 404, body: { error: "not found" } };
  }
  const item = searchParams.get("item");
  if (item === null) return { status: 400, body: { error: "the item is missing" } };
  return { status: 201, body: await placeOrder(item) };
}

async function placeOrder(item) {
  const values = [randomUUID(), item, VERSION];
  const { rows } = await query(INSERT, { values, limitMs: INSERT_LIMIT_MS });
  // The order is stored, so it succeeds without its counter.
  const sold = await cache.incr(`sold:${item}`).catch(() => null);
  return { version: VERSION, order: rows[0].id, sold };
}

/** Ends the process once the open requests are answered. */
function stop() {
  for (const socket of echo.clients) socket.close(GOING_AWAY);
  server.close(() => process.exit(0));
}
