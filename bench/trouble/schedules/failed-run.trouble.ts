/** The trouble of a scheduled job, for `bench trouble`. */
import type { Trouble } from "../trial.js";

export const trouble: Trouble = {
  kind: "job.failing",
  subject: "report",
  async run(site, trial) {
    await site.createService("report", "! mkdir /site/reported", [
      "--schedule @yearly --restart-condition none",
    ]);
    await site.run("! skep service run report");
    await trial.notice(await site.markedAtMs("reported"));
    await site.run(trial.advised("skep service"));
  },
};
