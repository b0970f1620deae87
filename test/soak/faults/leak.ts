/** A service without a limit takes all the memory of a host, and again after each kill. */
import { STUCK_MS } from "../limits.js";
import { holdsWithin } from "../site/site.js";
import type { StepKind } from "../step.js";
import { faultStep } from "./fault.js";

/** Each `dd` keeps its buffer while it waits for a reader. The loop ends with 3 GiB. */
const LEAK =
  "for i in $(seq 48); do dd if=/dev/zero bs=64M count=1 | sleep 1000 & sleep 0.2; done; wait";

export const leak: StepKind = (choices) => {
  const name = `leak-${choices.number}`;
  return faultStep(choices, {
    title: "a task on HOST leaks memory",
    absent: () => [],
    refuses: "nobody",
    problem: () => `node.memory ${name}`,
    async begin({ operator }, host) {
      const flags = ["--detach", "--no-resolve-image", "--stop-signal=SIGKILL", `--name=${name}`];
      const task = [`--constraint=node.hostname==${host}`, "skep/busybox:1", "sh", "-c", LEAK];
      // A planned reboot may take a manager away just now, and with it the answer.
      const insist = (words: readonly string[], done: RegExp): Promise<boolean> =>
        holdsWithin(STUCK_MS, async () => {
          const { code, stderr } = await operator.run({ words, isQuiet: true });
          return code === 0 || done.test(stderr);
        });
      await insist(["service", "create", ...flags, ...task], /already exists/);
      return () => insist(["service", "rm", name], /not found/);
    },
  });
};
