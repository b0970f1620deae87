/** The live log of a task, or those of a service's tasks merged by time. */
import type { VNode } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";

import { withoutColours } from "../../shared/printable-text.js";
import { textLinesOf } from "../api/requests.js";
import { useStream } from "../api/use-api.js";
import type { Cluster, ClusterProps } from "../state/cluster.js";
import { formatTime } from "./format.js";
import { ErrorNotice } from "./status.js";

const LINES_KEPT = 1_000;
/** Lines that arrive within this time are drawn together. */
const DRAW_MS = 100;

/** A view that is this close to the end of the log follows new lines. */
const END_MARGIN_PX = 8;
const QUERY = { follow: 1, stdout: 1, stderr: 1, timestamps: 1, details: 1, tail: 100 };
const LINE = /^(\S+) \S*swarm\.task\.id=(\w+)\S* (.*)$/s;

interface LogLine {
  /** RFC 3339 with a fixed length makes the time sort as text. */
  readonly time: string;
  readonly text: string;
  /** The element is created once, because Preact skips an element that it has already drawn. */
  readonly element: VNode;
}

interface LogsProps extends ClusterProps {
  readonly kind: "service" | "task";
  readonly id: string;
}

export function Logs({ cluster, id, kind }: LogsProps): VNode {
  const [lines, setLines] = useState<readonly LogLine[]>([]);
  const [filter, setFilter] = useState("");
  const current = useRef(cluster);
  current.current = cluster;
  const error = useStream(textLinesOf(`GET /${kind}s/:id/logs`, { id, query: QUERY }), () => {
    let count = 0;
    const received: string[] = [];
    const draw = (): void => {
      const added = received.splice(0).map((line) => parseLine(line, count++, current.current));
      setLines((kept) => [...kept, ...added].sort(byTime).slice(-LINES_KEPT));
    };
    setLines([]);
    return (more) => {
      if (received.length === 0) setTimeout(draw, DRAW_MS);
      for (const line of more) received.push(line);
    };
  });
  const view = useRef<HTMLDivElement>(null);
  const { clientHeight = 0, scrollHeight = 0, scrollTop = 0 } = view.current ?? {};
  const isAtEnd = scrollHeight - scrollTop - clientHeight < END_MARGIN_PX;
  useLayoutEffect(() => {
    if (isAtEnd) view.current?.scrollTo(0, view.current.scrollHeight);
  }, [lines]);
  return (
    <>
      <ErrorNotice text={error} />
      <p>
        <input
          type="search"
          aria-label="Filter lines"
          placeholder="Filter lines"
          onInput={({ currentTarget }) => setFilter(currentTarget.value.toLowerCase())}
        />
      </p>
      <div class="card log" ref={view} role="log" aria-live="off" aria-label="Log" tabIndex={0}>
        {lines.filter(({ text }) => text.includes(filter)).map(({ element }) => element)}
        {lines.length === 0 && "No output yet."}
      </div>
    </>
  );
}

/** Messages of the manager, such as about a node that is down, have neither time nor task. */
function parseLine(line: string, key: number, cluster: Cluster): LogLine {
  const [, time = new Date(Date.now()).toISOString(), taskId = "", output = line] =
    LINE.exec(line) ?? [];
  const name = cluster.tasks.get(taskId)?.Name ?? taskId;
  const text = withoutColours(output);
  const element = (
    <div key={key}>
      <span class="muted">{formatTime(Date.parse(time) || 0)}</span> <b>{name}</b> {text}
    </div>
  );
  return { time, text: `${name} ${text}`.toLowerCase(), element };
}

function byTime(a: LogLine, b: LogLine): number {
  if (a.time === b.time) return 0;
  return a.time < b.time ? -1 : 1;
}
