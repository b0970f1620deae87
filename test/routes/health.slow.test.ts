import { expect, test } from "vitest";

import { CHALLENGE_PATH, HEALTH_PATH } from "../../shared/model/router.js";
import { HealthFiles } from "../../worker/routes/health-files.js";
import { temporaryFolder } from "../test-host.js";
import { describeWithCaddy, served, startCaddy, startTask } from "./real-caddy.js";

describeWithCaddy("the health URL", () => {
  test("follows the marker until it expires, and no other answer does", async () => {
    const caddy = await startCaddy();
    const { port } = await startTask((_, response) => response.end());
    await caddy.load({ routes: [served(`shop.test:${port}`)] });
    const files = new HealthFiles(await temporaryFolder(), caddy.folder);
    const status = async (path = HEALTH_PATH) =>
      (await caddy.ask(`http://shop.test${path}`)).status;
    expect(await status()).toBe(200);
    await files.markUnhealthy(Date.now() + 3_600_000);
    expect(await status()).toBe(503);
    expect([await status("/"), await status(`${CHALLENGE_PATH}token`)]).toEqual([200, 200]);
    await files.markHealthy();
    expect(await status()).toBe(200);
    await files.markUnhealthy(Date.now() - 1_000);
    expect(await status()).toBe(200);
    expect(caddy.log()).not.toContain('"level":"error"');
  });
});
