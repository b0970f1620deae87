/**
 * Serializes lists of services. Services are listed far more often than they change, and
 * serializing a thousand of them would block the manager, so each service's JSON is cached until
 * the service or an object that it refers to changes.
 */
import type { ServiceStatus } from "../../../../../shared/docker-api/service-spec.js";
import type { Service } from "../../../../../shared/model/service.js";
import type { StoreView } from "../../../../store/core/view.js";
import { showService } from "./show-service.js";

interface CachedText {
  /**
   * Other store objects that the text depends on. Changed objects are replaced, so comparing
   * identities suffices.
   */
  readonly sources: readonly unknown[];
  readonly text: string;
}

/** Weak, so that a text is dropped with its service. */
const cache = new WeakMap<Service, CachedText>();

/** @param statusOf if given, its result is added to each service */
export function serializeServices(
  view: StoreView,
  services: readonly Service[],
  statusOf?: (service: Service) => ServiceStatus,
): string {
  const texts = services.map((service) => {
    const text = serviceText(view, service);
    if (statusOf === undefined) return text;
    return `${text.slice(0, -1)},"ServiceStatus":${JSON.stringify(statusOf(service))}}`;
  });
  return `[${texts.join(",")}]`;
}

function serviceText(view: StoreView, service: Service): string {
  const sources = sourcesOf(view, service);
  const cached = cache.get(service);
  if (cached?.sources.every((row, i) => row === sources[i]) === true) return cached.text;
  const text = JSON.stringify(showService(view, service));
  cache.set(service, { sources, text });
  return text;
}

/** The objects that `showService` reads, always in the same order for one service. */
function sourcesOf(view: StoreView, { id, revision, previous, endpoint }: Service): unknown[] {
  const rows: unknown[] = [view.revision(id, revision)];
  if (previous !== undefined) rows.push(view.revision(id, previous.revision));
  for (const { networkId } of endpoint?.vips ?? []) rows.push(view.network(networkId));
  return rows;
}
