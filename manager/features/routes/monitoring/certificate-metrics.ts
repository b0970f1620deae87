/** The certificates of routes as metrics. Only the leader reports them. */
import { SECOND_MS } from "../../../../shared/core/time.js";
import { gauge, type Metric } from "../../../../shared/metrics/core/metric.js";
import type { LeaderFigures } from "../../../monitoring/metrics/core/cluster-metrics.js";
import { securedRoutes } from "../certificates/core/housekeeping.js";
import { warningMs } from "../certificates/core/lifetime.js";
import { routeCertificates } from "../certificates/route-certificates.js";

export function certificateMetrics(
  leader: Pick<LeaderFigures, "view"> | undefined,
  wallMs: number,
): readonly Metric[] {
  const view = leader?.view;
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
