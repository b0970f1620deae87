import { expect, test } from "vitest";

import { checkedCommands, runAdvice } from "../../setup/advice.js";
import { SimulatedSwarm } from "../../setup/simulated-swarm.js";

test("a service with a schedule is run in place of a restart", async () => {
  await using swarm = await SimulatedSwarm.start();
  const skep = (line: string) => swarm.skep(line);
  const { refusal } = checkedCommands(skep);
  await swarm.deploy('services: { cron: { image: once, x-schedule: "0 0 29 2 *" } }');
  await runAdvice(await refusal("restart -p shop cron"), "service run", skep);
  await swarm.clock.advance(20_000);
  expect(await swarm.tasks("shop_cron")).toMatchObject([{ Status: { State: "complete" } }]);
});
