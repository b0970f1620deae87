/** A table that shows long lists a page at a time. */
import type { ComponentChildren, VNode } from "preact";
import { useState } from "preact/hooks";

const PAGE_ROWS = 50;

interface TableProps<Row> {
  /** What the rows are, in the plural. */
  readonly label: string;
  readonly rows: readonly Row[];
  /** The columns, by heading. */
  readonly columns: Readonly<Record<string, (row: Row) => ComponentChildren>>;
  readonly groups?: Groups<Row> | undefined;
}

/** Each group has a heading, on every page that has rows of it. */
interface Groups<Row> {
  readonly of: (row: Row) => string;
  readonly heading: (group: string) => ComponentChildren;
}

export function Table<Row extends object>({
  columns,
  groups,
  label,
  rows,
}: TableProps<Row>): VNode {
  const [wanted, setPage] = useState(0);
  if (rows.length === 0) return <p class="muted">No {label}.</p>;
  const last = Math.ceil(rows.length / PAGE_ROWS) - 1;
  const page = Math.min(wanted, last);
  const from = page * PAGE_ROWS;
  const shown = rows.slice(from, from + PAGE_ROWS);
  const sections = Map.groupBy(shown, (row) => groups?.of(row) ?? "");
  return (
    <>
      <div class="table" role="group" aria-label={label} tabIndex={0}>
        <table>
          <thead>
            <tr>
              {Object.keys(columns).map((heading) => (
                <th scope="col">{heading}</th>
              ))}
            </tr>
          </thead>
          {[...sections].map(([group, members]) => (
            <tbody key={group}>
              {groups && (
                <tr>
                  <th scope="rowgroup" colSpan={Object.keys(columns).length}>
                    <span>{groups.heading(group)}</span>
                  </th>
                </tr>
              )}
              {members.map((row, index) => (
                <tr key={"ID" in row ? row.ID : index}>
                  {Object.values(columns).map((cell) => (
                    <td>{cell(row)}</td>
                  ))}
                </tr>
              ))}
            </tbody>
          ))}
        </table>
      </div>
      {last > 0 && (
        <p class="row">
          <button disabled={page === 0} onClick={() => setPage(page - 1)}>
            Previous
          </button>
          {`${from + 1}–${from + shown.length} of ${rows.length}`}
          <button disabled={page === last} onClick={() => setPage(page + 1)}>
            Next
          </button>
        </p>
      )}
    </>
  );
}
