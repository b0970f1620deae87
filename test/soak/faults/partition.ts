/** Two hosts cannot reach each other, while the third host and the visitors reach both. */
import { HOSTS } from "../site/hosts.js";
import type { StepKind } from "../step.js";
import { faultStep } from "./fault.js";

export const partition: StepKind = (choices) => {
  const offset = choices.oneOf([1, 2]);
  const peerOf = (host: string): string => HOSTS[(HOSTS.indexOf(host) + offset) % HOSTS.length]!;
  return faultStep(choices, {
    title: `HOST and the ${offset === 1 ? "next" : "previous"} host are cut from each other`,
    // Either of them may count as down.
    absent: (host) => [host, peerOf(host)],
    refuses: "all",
    async begin({ lab }, host) {
      await lab.cut(host, peerOf(host));
      return () => lab.mend(host, peerOf(host));
    },
  });
};
