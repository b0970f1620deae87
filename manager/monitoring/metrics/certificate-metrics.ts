/** The certificates of routes as metrics. Only the leader reports them. */
import { SECOND_MS } from "../../../shared/core/time.js";
import { gauge, type Metric } from "../../../shared/metrics/core/metric.js";
import { securedRoutes } from "../../features/routes/certificates/core/housekeeping.js";
import { warningMs } from "../../features/routes/certificates/core/lifetime.js";
import { routeCertificates } from "../../features/routes/certificates/route-certificates.js";
import type { StoreView } from "../../store/core/view.js";

/** @param view undefined unless this manager leads: the metrics then have no samples */
export function certificateMetrics(view: StoreView | undefined, wallMs: number): readonly Metric[] {
  const certificates = view && routeCertificates(view, wallMs);
  const hosts = [...(view ? securedRoutes(view) : [])].map(([name, route]) => ({
    labels: { name, source: route.tls.kind },
    served: certificates?.of(route).served,
  }));
  return [
    gauge(
      "skep_route_certificate_expiry_timestamp_seconds",
      "When the certificate of a host name expires; 0: it has none.",
      hosts.map(({ labels, served }) => ({ labels, value: (served?.notAfterMs ?? 0) / SECOND_MS })),
    ),
    gauge(
      "skep_route_certificate_expiring",
      "Whether less than 14 days, and less than a sixth of the certificate's lifetime, are left.",
      hosts.map(({ labels, served }) => ({
        labels,
        value: Number(served !== undefined && wallMs >= warningMs(served)),
      })),
    ),
  ];
}
