/** The server stores a note as a draft in one volume, and then in the other. Each moment of both must fit that order. */
import { isAcknowledged, type Order } from "../../../deploy/demo/shop/orders.js";
import { answerOf, type Reading } from "../evidence.js";
import { clockOf } from "../timeline.js";
import type { Check } from "./check.js";

export const wholeMoments: Check = {
  name: "both volumes of the notes were always of one moment",
  run: ({ evidence }) =>
    evidence.readings.flatMap((reading) => mixedMoments(reading, evidence.requests.notes)),
};

export function mixedMoments(reading: Reading, notes: readonly Order[]): string[] {
  if (reading.drafts === undefined) return [];
  const drafts = new Set(reading.drafts);
  const items = new Set(reading.items);
  const at = `at ${clockOf(reading.fromMs)}`;
  const withoutDraft = notes.filter(({ item }) => items.has(item) && !drafts.has(item));
  if (withoutDraft.length > 0)
    return [
      `${at}, ${withoutDraft.length} notes from ${clockOf(withoutDraft[0]!.sentAtMs)} had no draft`,
    ];

  // A moment may have a draft alone. Its task has then begun no note after it has acknowledged that one.
  const drafted = notes.filter(
    (note) => isAcknowledged(note) && note.endedAtMs < reading.fromMs && drafts.has(note.item),
  );
  const hasSuccessor = (note: Order): boolean =>
    drafted.some(
      (later) =>
        later.sentAtMs > note.endedAtMs && answerOf(later).writer === answerOf(note).writer,
    );
  const unfinished = drafted.filter((note) => !items.has(note.item) && hasSuccessor(note));
  return unfinished.length === 0
    ? []
    : [
        `${at}, the drafts were newer than ${unfinished.length} missing notes from ${clockOf(unfinished[0]!.sentAtMs)}`,
      ];
}
