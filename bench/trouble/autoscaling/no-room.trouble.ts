/** The trouble of an autoscaled service, for `bench trouble`. */
import { IDLE } from "../site.js";
import type { Trouble } from "../trial.js";

export const trouble: Trouble = {
  kind: "service.scaling",
  subject: "encoder",
  async run(site, trial) {
    site.write("queue", "0");
    await site.createService("encoder", IDLE, [
      "--autoscale-max 9 --autoscale-per-task 1 --autoscale-cmd 'cat /site/queue'",
      `--constraint node.hostname==${site.manager} --replicas-max-per-node 1`,
    ]);
    site.write("queue", "9");
    await trial.notice(Date.now());
    // The remedy is another host. Here the load ends instead.
    site.write("queue", "0");
  },
  cleanUp: (site) => site.run("skep service rm encoder"),
};
