/** The rules of a drill, in a network namespace of their own. */
import { expect, test } from "vitest";

import { runProgram } from "../../deploy/lab/run-program.js";
import {
  HEALTH_CHECK_ADDRESS,
  ISOLATION_MS,
  ISOLATION_TABLE,
} from "../../shared/model/isolation.js";
import { isolationRules } from "../../worker/drill/core/isolation-rules.js";
import { describeWithLab } from "../setup/requirements.js";

/** Empties each set as its timeout would, and then connects to port 80 at both addresses. */
const CLIENT = `
  const ask = (host) => events.once(net.connect(80, host), "connect").then(() => "open", ({ code }) => code);
  net.createServer().listen(80, async () => {
    for (const set of ["delay", "isolated"]) {
      child_process.execSync("nft flush set ${ISOLATION_TABLE} " + set);
      console.log(await ask("${HEALTH_CHECK_ADDRESS}"), await ask("127.0.0.1"));
    }
    process.exit();
  });`;

describeWithLab("an isolation", () => {
  test("fails keepalived's health check while it lasts, and no other local request", async () => {
    const script = 'ip link set lo up && echo "$1" | nft -f - && exec "$2" -e "$3"';
    const values = [isolationRules(ISOLATION_MS.max, [], []), process.execPath, CLIENT];
    const printed = await runProgram(["unshare", "--net", "sh", "-c", script, "sh", ...values]);
    expect(printed).toBe("ECONNREFUSED open\nopen open\n");
  });
});
