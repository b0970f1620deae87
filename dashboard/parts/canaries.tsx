/** The requests of each revision while an update holds at its canaries, and the verdict. */
import type { VNode } from "preact";

import { CANARY_COLUMNS, verdictText } from "../../shared/docker-api/canary-columns.js";
import type { CanaryStatus } from "../../shared/docker-api/plan-and-explain.js";
import { Table } from "./table.js";

export function Canaries({ status }: { readonly status: CanaryStatus }): VNode {
  return (
    <>
      <Table label="requests by revision" rows={status.Revisions} columns={CANARY_COLUMNS} />
      <p>{verdictText(status)}</p>
    </>
  );
}
