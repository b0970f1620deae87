/** How a real Caddy spreads requests over tasks of different speeds. */
import type { ServerResponse } from "node:http";

import { expect, test } from "vitest";

import {
  type ListedUpstream,
  requestsByAddress,
  UPSTREAMS_PATH,
} from "../../worker/routes/core/upstream-counts.js";
import { requestApi } from "../setup/api-client.js";
import { waitFor } from "../setup/wait-for.js";
import { describeWithCaddy, served, startCaddy, startReplicas } from "./real-caddy.js";

const SITE = "http://shop.test";
const HANGING = "127.0.0.2";
const HEALTHY = ["127.0.0.3", "127.0.0.4"];

describeWithCaddy("balancing", () => {
  test("a task that hangs gets no further request while others are idle", async () => {
    const caddy = await startCaddy();
    const held: ServerResponse[] = [];
    const { port } = await startReplicas([HANGING, ...HEALTHY], ({ socket }, response) => {
      if (socket.localAddress === HANGING && held.length === 0) held.push(response);
      else response.end(socket.localAddress);
    });
    caddy.pools.main = [HANGING];
    await caddy.load({ routes: [served(`shop.test:${port}`)] });
    const hanging = caddy.ask(SITE);
    await waitFor(() => expect(held).toHaveLength(1));
    caddy.pools.main = [HANGING, ...HEALTHY];
    await waitFor(async () => expect(HEALTHY).toContain((await caddy.ask(SITE)).text));

    for (let count = 0; count < 30; count++)
      expect(HEALTHY).toContain((await caddy.ask(SITE)).text);
    held[0]?.end();
    await hanging;
  });

  test("each request and each stream under way counts once, also after a reload", async () => {
    const caddy = await startCaddy();
    const held: ServerResponse[] = [];
    const { port } = await startReplicas([HANGING], (_request, response) => held.push(response));
    caddy.pools.main = [HANGING];
    await caddy.load({ routes: [served(`shop.test:${port}`)] });
    const answers = [
      caddy.ask(SITE),
      caddy.ask(SITE, { headers: { accept: "text/event-stream" } }),
    ];
    await waitFor(() => expect(held).toHaveLength(2));
    await caddy.load({ routes: [served(`shop.test:${port}`), served(`other.test:${port}`)] });
    answers.push(caddy.ask(SITE));
    await waitFor(() => expect(held).toHaveLength(3));

    const listed = await requestApi(caddy.admin, { path: UPSTREAMS_PATH });
    expect(requestsByAddress(listed as ListedUpstream[])).toEqual(new Map([[HANGING, 3]]));
    for (const response of held) response.end();
    await Promise.all(answers);
  });

  test("open streams do not keep other requests from their task", async () => {
    const caddy = await startCaddy();
    const held: ServerResponse[] = [];
    const { port } = await startReplicas([HANGING, ...HEALTHY], ({ socket, url }, response) => {
      if (url === "/events") held.push(response);
      else response.end(socket.localAddress);
    });
    caddy.pools.main = [HANGING];
    await caddy.load({ routes: [served(`shop.test:${port}`)] });
    const stream = caddy.ask(`${SITE}/events`, { headers: { accept: "text/event-stream" } });
    await waitFor(() => expect(held).toHaveLength(1));
    caddy.pools.main = [HANGING, ...HEALTHY];
    await waitFor(async () => expect(HEALTHY).toContain((await caddy.ask(SITE)).text));

    await waitFor(async () => expect((await caddy.ask(SITE)).text).toBe(HANGING));
    held[0]?.end();
    await stream;
  });
});
