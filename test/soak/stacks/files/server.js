/** Stores each upload as a file that contains its item, in one folder after the other, and answers once all are on the disk. */
import { mkdir, open } from "node:fs/promises";
import { createServer } from "node:http";
import { hostname } from "node:os";
import { dirname } from "node:path";

const FOLDERS = (process.env["FOLDERS"] ?? "/data/uploads").split(" ");
/** The routers have left the task before SIGTERM, but a request that was sent until then may still wait to be accepted. */
const DRAIN_MS = 100;

for (const folder of FOLDERS) {
  await mkdir(folder, { recursive: true });
  await sync(dirname(folder));
}

const server = createServer(({ method, url = "/" }, response) => {
  const { pathname, searchParams } = new URL(url, "http://files");
  const item = searchParams.get("item");
  if (method !== "POST" || item === null) {
    response.writeHead(pathname === "/health" ? 200 : 404).end();
    return;
  }
  const answer = JSON.stringify({ version: process.env["VERSION"], writer: hostname() });
  store(item).then(
    () => response.writeHead(201).end(answer),
    (/** @type {unknown} */ error) => {
      console.error(String(error));
      response.writeHead(500).end();
    },
  );
}).listen(3000);

process.on("SIGTERM", () => setTimeout(() => server.close(() => process.exit(0)), DRAIN_MS));

/** @param {string} item */
async function store(item) {
  for (const folder of FOLDERS) await storeIn(folder, item);
}

/**
 * @param {string} folder
 * @param {string} item
 */
async function storeIn(folder, item) {
  const file = await open(`${folder}/${encodeURIComponent(item)}`, "w");
  try {
    await file.writeFile(`${item}\n`);
    await file.sync();
  } finally {
    await file.close();
  }
  await sync(folder);
}

/** @param {string} path */
async function sync(path) {
  const folder = await open(path);
  await folder.sync().finally(() => folder.close());
}
