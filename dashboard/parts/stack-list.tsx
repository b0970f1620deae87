/** Each stack with its release and its URLs. */
import type { VNode } from "preact";

import { releaseText } from "../../shared/model/status-text.js";
import { jsonOf } from "../api/requests.js";
import { usePolled } from "../api/use-api.js";
import { linkTo } from "../state/route.js";
import { formatAge } from "./format.js";
import { urlLink } from "./route-list.js";
import { stackLink } from "./service-list.js";
import { ErrorNotice } from "./status.js";
import { Table } from "./table.js";

const PERIOD_MS = 5_000;

export function Stacks(): VNode {
  const { error, value } = usePolled(jsonOf("GET /skep/v1/overview/stacks"), PERIOD_MS);
  return (
    <>
      <h2>Stacks</h2>
      <ErrorNotice text={error} />
      {value && (
        <Table
          label="stacks"
          rows={value}
          columns={{
            Stack: ({ Name }) =>
              Name === "" ? <a href={linkTo("services")}>Not in a stack</a> : stackLink(Name),
            Tasks: ({ Desired, Running }) => `${Running}/${Desired}`,
            Release: releaseText,
            Deployed: ({ Release }) => (Release ? formatAge(Date.parse(Release.StartedAt)) : "-"),
            URL: ({ URLs }) => URLs.map((url) => <div>{urlLink(url)}</div>),
          }}
        />
      )}
    </>
  );
}
