/** Each upload and each note names the task that has stored it, so two tasks that served side by side show in the answers. */
import type { Order } from "../../../deploy/demo/shop/orders.js";
import { answerOf, TRAFFIC } from "../evidence.js";
import { clockOf } from "../timeline.js";
import type { Check } from "./check.js";

export const oneWriter: Check = {
  name: "no volume had two writers",
  run: ({ evidence }) =>
    TRAFFIC.flatMap((traffic) => writersSideBySide(evidence.requests[traffic])),
};

export function writersSideBySide(uploads: readonly Order[]): string[] {
  // A writer has certainly existed from its first answer until its last request was sent.
  const lives = new Map<string, { fromMs: number; untilMs: number }>();
  for (const upload of uploads) {
    const { writer } = answerOf(upload);
    if (writer === undefined) continue;
    const { fromMs = Infinity, untilMs = -Infinity } = lives.get(writer) ?? {};
    lives.set(writer, {
      fromMs: Math.min(fromMs, upload.endedAtMs),
      untilMs: Math.max(untilMs, upload.sentAtMs),
    });
  }
  const writers = [...lives];
  return writers.flatMap(([first, a], index) =>
    writers
      .slice(index + 1)
      .filter(([, b]) => a.fromMs < b.untilMs && b.fromMs < a.untilMs)
      .map(([second, b]) => {
        const since = clockOf(Math.max(a.fromMs, b.fromMs));
        return `the tasks ${first} and ${second} have both written after ${since}`;
      }),
  );
}
