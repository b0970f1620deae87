/** With the order start-first, two tasks of a slot have its data at the same time. */
import { isJob, type Service } from "../../../../../shared/model/service.js";

export function describeTwoWriters(place: string): string {
  return `with the order start-first, the old and the new task write to ${place} at the same time, which can corrupt a database. Use stop-first for updates and rollbacks, or mount it read-only.`;
}

export function startsFirst({ frame }: Service): boolean {
  const orders = [frame.UpdateConfig?.Order, frame.RollbackConfig?.Order];
  return !isJob(frame) && orders.includes("start-first");
}
