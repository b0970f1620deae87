/** Finds in the answers when the single task of the uploads or the notes was replaced. */
import { isAcknowledged, type Order } from "../../../deploy/demo/shop/orders.js";
import { answerOf, type Evidence, overlap, type Span, withFailover } from "../evidence.js";

/** Each span is from the last answer of a task to the first of its successor. */
export function taskChanges(requests: readonly Order[]): Span[] {
  const acknowledged = requests.filter(isAcknowledged);
  const writers = new Set<string | undefined>();
  const changes: Span[] = [];
  for (const [index, request] of acknowledged.entries()) {
    const { writer } = answerOf(request);
    const former = acknowledged[index - 1];
    if (former !== undefined && !writers.has(writer))
      changes.push({ fromMs: former.endedAtMs, untilMs: request.endedAtMs });
    writers.add(writer);
  }
  return changes;
}

/** Without its `skepd`, a router serves with the tasks that it knew last, so it does not find a successor. */
export function timesOfStaleRouters(requests: readonly Order[], { hostFaults }: Evidence): Span[] {
  const changes = taskChanges(requests);
  return hostFaults
    .filter(({ stopsSkepd }) => stopsSkepd)
    .flatMap((fault) =>
      changes
        .filter((change) => overlap(change, fault))
        .map(({ untilMs }) => withFailover({ fromMs: untilMs, untilMs: fault.untilMs })),
    );
}
