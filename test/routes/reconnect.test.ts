/** How a real Caddy asks clients to reconnect before a reload. */
import { writeFile } from "node:fs/promises";
import { join } from "node:path";

import { expect, test } from "vitest";

import { RELOADING } from "../../worker/routes/core/caddy-config.js";
import { describeWithCaddy, served, startCaddy, startTask } from "./real-caddy.js";

describeWithCaddy("before a reload", () => {
  test("a kept connection of HTTP/1.1 is closed after its answer, unless it is upgraded", async () => {
    const caddy = await startCaddy();
    const { port } = await startTask((_request, response) => response.end());
    await caddy.load({ routes: [served(`shop.test:${port}`)] });
    const connectionHeader = async (more: Record<string, string> = {}) => {
      const headers = { connection: "keep-alive", ...more };
      return (await caddy.ask("http://shop.test/", { headers })).headers.connection;
    };
    expect(await connectionHeader()).toBeUndefined();

    await writeFile(join(caddy.folder, RELOADING), "");

    expect(await connectionHeader()).toBe("close");
    expect(await connectionHeader({ upgrade: "websocket" })).toBeUndefined();
  });
});
