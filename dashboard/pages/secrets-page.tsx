/** Secrets and configs, with the services that use them. */
import type { VNode } from "preact";

import type { Config } from "../../shared/docker-api/config.js";
import type { Secret } from "../../shared/docker-api/secret.js";
import { jsonOf } from "../api/requests.js";
import { usePolled } from "../api/use-api.js";
import { formatTime } from "../parts/format.js";
import { serviceLink } from "../parts/object-lists.js";
import { ErrorNotice } from "../parts/status.js";
import { Table } from "../parts/table.js";
import { byName, type ClusterProps } from "../state/cluster.js";

const PERIOD_MS = 10_000;

export function SecretsPage({ cluster }: ClusterProps): VNode {
  return (
    <>
      <h1>Secrets and configs</h1>
      <h2>Secrets</h2>
      <FileList cluster={cluster} kind="secrets" />
      <h2>Configs</h2>
      <FileList cluster={cluster} kind="configs" />
    </>
  );
}

function FileList({
  cluster,
  kind,
}: ClusterProps & { readonly kind: "configs" | "secrets" }): VNode {
  const { error, value } = usePolled(jsonOf(`GET /${kind}`), PERIOD_MS);
  const usersOf = ({ ID }: Config | Secret): VNode | string => {
    const users = cluster.services.sorted.filter(({ Files }) => Files.includes(ID));
    return users.length === 0 ? "unused" : <span class="row">{users.map(serviceLink)}</span>;
  };
  return (
    <>
      <ErrorNotice text={error} />
      {value && (
        <Table
          label={kind}
          rows={value.map((file) => ({ ...file, Name: file.Spec.Name ?? "" })).sort(byName)}
          columns={{
            Name: ({ Name }) => Name,
            "Used by": usersOf,
            Created: ({ CreatedAt }) => formatTime(Date.parse(CreatedAt)),
          }}
        />
      )}
    </>
  );
}
