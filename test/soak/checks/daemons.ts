/** A bug that a daemon survives shows only in its log. */
import { readFileSync } from "node:fs";

import { HOSTS } from "../site/hosts.js";
import type { Check } from "./check.js";

export const daemons: Check = {
  name: "no daemon has ended by itself or reported a bug",
  run({ evidence, hosts, lab }) {
    hosts.noteEndedDaemons();
    const bugs = HOSTS.flatMap((host) =>
      readFileSync(lab.host(host).skepLog, "utf8")
        .split("\n")
        .filter((line) => line.includes('"bug":true'))
        .slice(0, 1)
        .map((line) => `skepd on ${host} has reported a bug: ${line}`),
    );
    return [...evidence.endedDaemons, ...bugs];
  },
};
