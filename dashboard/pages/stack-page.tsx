/** A stack: its URLs, its running deployment, its releases and its services. */
import type { VNode } from "preact";

import { RollBackStack } from "../actions/stack-actions.js";
import { jsonOf } from "../api/requests.js";
import { usePolled } from "../api/use-api.js";
import { Routes } from "../parts/route-list.js";
import { ServiceList } from "../parts/service-list.js";
import { ErrorNotice } from "../parts/status.js";
import { Verdicts } from "../parts/verdicts.js";
import type { ClusterProps } from "../state/cluster.js";
import { useStackOperations } from "../state/use-stack-operations.js";
import { OperationCard } from "./operation-card.js";
import { ReleaseList } from "./release-list.js";

/** The releases are also read whenever an operation begins or ends. */
const RELEASES_PERIOD_MS = 5_000;

export function StackPage({ cluster, stack }: ClusterProps & { readonly stack: string }): VNode {
  const services = cluster.services.sorted.filter(({ Stack }) => Stack === stack);
  const operations = useStackOperations(stack);
  const { error, value } = usePolled(
    jsonOf("GET /skep/v1/stacks/:id/releases", { id: stack }),
    RELEASES_PERIOD_MS,
    operations.map(({ ID, State }) => `${ID} ${State}`).join(),
  );
  const releases = value ?? [];
  if (services.length === 0 && releases.length === 0) {
    if (error !== undefined) return <ErrorNotice text={error} />;
    return value && cluster.isComplete ? <h1>Not found: {stack}</h1> : <p>Loading…</p>;
  }
  const isOperator = cluster.permits("operator");
  const canRollBack = isOperator && releases.every(({ Outcome }) => Outcome !== "running");
  return (
    <>
      <div class="row title ends">
        <h1>{stack}</h1>
        {canRollBack && releases.length > 0 && <RollBackStack stack={stack} />}
      </div>
      <Routes serviceIds={services.map(({ ID }) => ID)} />
      <h2>Releases</h2>
      <ErrorNotice text={error} />
      {operations.map((operation) => (
        <OperationCard key={operation.ID} summary={operation} canCancel={isOperator} />
      ))}
      {value && <ReleaseList releases={releases} canRollBack={canRollBack} />}
      <h2>Services</h2>
      <ServiceList services={services} />
      <Verdicts cluster={cluster} stack={stack} />
    </>
  );
}
