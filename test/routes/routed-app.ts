/** A web application for routes, which runs with the host's Node.js in the laboratory's image. */

/**
 * It describes each request as JSON, with the status `STATUS`. `/stream` sends one event and stays open,
 * and an upgraded connection echoes its bytes. After SIGTERM it answers what it has, and exits.
 */
const PROGRAM = `
const { VERSION: version = "1", STATUS = 200 } = process.env;
const answer = (request, response) => {
  if (request.url === "/stream")
    return response.writeHead(200, { "content-type": "text/event-stream" }).write("data: first\\n\\n");
  if (request.url.startsWith("/drop")) return request.socket.destroy();
  const { url, headers, httpVersion } = request;
  request.resume().on("end", () => response.writeHead(Number(STATUS), { "content-type": "application/json" })
    .end(JSON.stringify({ version, task: os.hostname(), url, headers, httpVersion })));
};
const server = http.createServer(answer).listen(3000);
http2.createServer(answer).listen(3001);
server.on("upgrade", (request, socket) => {
  socket.write("HTTP/1.1 101 Switching Protocols\\r\\nConnection: Upgrade\\r\\nUpgrade: websocket\\r\\n\\r\\n");
  socket.on("error", () => {}).pipe(socket);
});
process.on("SIGTERM", () => server.close(() => process.exit()));`;

export interface Described {
  readonly version: string;
  readonly task: string;
  readonly url: string;
  readonly headers: Readonly<Record<string, string | undefined>>;
  readonly httpVersion: string;
}

/** The words of `skep service create`. */
export function createApp(name: string, flags: readonly string[], program = PROGRAM): string[] {
  const mounts = [process.execPath, "/lib", "/lib64"].map(
    (path) => `--mount=type=bind,source=${path},target=${path},readonly`,
  );
  const options = [
    "--quiet",
    "--no-resolve-image",
    "--stop-grace-period=3s",
    "--update-monitor=1s",
  ];
  const command = ["skep/busybox:1", process.execPath, "-e", program];
  return ["service", "create", `--name=${name}`, ...mounts, ...options, ...flags, ...command];
}
