/**
 * The applications of `compose.yaml`. The argument chooses one: `mariadb`, `sqlite` or `uploads`.
 *
 * - `POST /orders?item=ITEM` answers 201 once the item is committed.
 * - `POST /commits?seconds=N` commits one item after the other, and answers with their number.
 * - `GET /check` answers with the stored items, and with the faults that the store's own check finds.
 */
import { randomUUID } from "node:crypto";
import { existsSync, readFileSync } from "node:fs";
import { writeFile } from "node:fs/promises";
import { createServer } from "node:http";
import { createRequire } from "node:module";

/**
 * @typedef {Record<string, string | undefined>} Row
 * @typedef {{
 *   add(item: string): Promise<unknown>,
 *   items(): Promise<string[]>,
 *   faults(): Promise<string[]>,
 * }} Store
 * @typedef {(error: Error | null, rows: Row[]) => void} Callback
 * @typedef {{ query(sql: string, values: string[], callback: Callback): void }} MysqlPool
 * @typedef {{ prepare(sql: string): { all(...values: string[]): Row[] } }} SqliteDatabase
 */

const UPLOAD_BYTES = 16 * 1024;
/** Only the image has these modules. @type {(name: string) => unknown} */
const load = createRequire(import.meta.url);

/** @type {Record<string, () => Store>} */
const STORES = { mariadb: () => openMariadb("orders"), sqlite: openSqlite, uploads: openUploads };
const openStore = STORES[process.argv[2] ?? ""];
if (openStore === undefined) throw new Error(`name one of ${Object.keys(STORES).join(", ")}`);
const store = openStore();

const server = createServer(({ method, url = "/" }, response) => {
  answer(new URL(url, "http://application")).then(
    (body) => response.writeHead(method === "POST" ? 201 : 200).end(JSON.stringify(body)),
    (/** @type {unknown} */ error) => response.writeHead(503).end(String(error)),
  );
}).listen(3000);

process.on("SIGTERM", () => server.close(() => process.exit(0)));

/**
 * @param {URL} url
 * @returns {Promise<unknown>}
 */
async function answer({ pathname, searchParams }) {
  if (pathname === "/check") return { faults: await store.faults(), items: await store.items() };
  if (pathname === "/commits") return await commitFor(Number(searchParams.get("seconds")));
  if (pathname === "/orders") await store.add(searchParams.get("item") ?? "");
  return "ok";
}

/**
 * @param {number} seconds
 * @returns {Promise<number>}
 */
async function commitFor(seconds) {
  const endMs = performance.now() + seconds * 1000;
  const series = randomUUID().slice(0, 8);
  let count = 0;
  while (performance.now() < endMs) await store.add(`${series}-${++count}`);
  return count;
}

/**
 * @param {string} table
 * @returns {Store}
 */
function openMariadb(table) {
  const mysql = /** @type {{ createPool(url: string): MysqlPool }} */ (load("mysql"));
  const pool = mysql.createPool("mysql://app:example@db/app");
  /** @type {(sql: string, ...values: string[]) => Promise<Row[]>} */
  const query = (sql, ...values) =>
    new Promise((resolve, reject) => {
      pool.query(sql, values, (error, rows) => (error ? reject(error) : resolve(rows)));
    });
  return {
    add: (item) => query(`INSERT INTO ${table} (item) VALUES (?)`, item),
    items: async () => column(await query(`SELECT item FROM ${table}`), "item"),
    async faults() {
      const messages = column(await query(`CHECK TABLE ${table} EXTENDED`), "Msg_text");
      return messages.filter((message) => message !== "OK");
    },
  };
}

/** @returns {Store} */
function openSqlite() {
  const sqlite = /** @type {{ DatabaseSync: new (path: string) => SqliteDatabase }} */ (
    load("node:sqlite")
  );
  const database = new sqlite.DatabaseSync("/data/orders.db");
  database.prepare("PRAGMA journal_mode = WAL").all();
  database.prepare("PRAGMA synchronous = FULL").all();
  database.prepare("CREATE TABLE IF NOT EXISTS orders (item TEXT UNIQUE)").all();
  /** @type {(sql: string, ...values: string[]) => Promise<Row[]>} */
  const query = (sql, ...values) => Promise.resolve(database.prepare(sql).all(...values));
  return {
    add: (item) => query("INSERT INTO orders VALUES (?)", item),
    items: async () => column(await query("SELECT item FROM orders"), "item"),
    async faults() {
      const messages = column(await query("PRAGMA integrity_check"), "integrity_check");
      return messages.filter((message) => message !== "ok");
    },
  };
}

/**
 * Like most applications, it does not sync a file before it commits the file's row. So its two volumes
 * agree only if they are of one moment.
 * @returns {Store}
 */
function openUploads() {
  const rows = openMariadb("uploads");
  /** @type {(item: string) => string} */
  const pathOf = (item) => `/data/${encodeURIComponent(item)}`;
  /** @type {(item: string) => Buffer} */
  const contentOf = (item) => Buffer.alloc(UPLOAD_BYTES, item);
  /** @type {(item: string) => boolean} */
  const isWhole = (item) =>
    existsSync(pathOf(item)) && readFileSync(pathOf(item)).equals(contentOf(item));
  return {
    async add(item) {
      await writeFile(pathOf(item), contentOf(item));
      await rows.add(item);
    },
    items: () => rows.items(),
    async faults() {
      const damaged = (await rows.items()).filter((item) => !isWhole(item));
      return [...(await rows.faults()), ...damaged.map((item) => `${item} has no whole file`)];
    },
  };
}

/**
 * @param {Row[]} rows
 * @param {string} name
 * @returns {string[]}
 */
function column(rows, name) {
  return rows.map((row) => String(row[name]));
}
