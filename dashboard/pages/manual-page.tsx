/**
 * A page of the manual, `#/docs/TOPIC/SECTION`, or a search, `#/docs/WORDS`. It also works while the
 * cluster has no leader.
 */
import type { VNode } from "preact";
import { useEffect, useMemo, useState } from "preact/hooks";

import type { SearchResult } from "../../shared/manual/search.js";
import { messageOf, request } from "../api/requests.js";
import type { ViewTopic } from "../parts/manual-html.js";
import { Message } from "../parts/message.js";
import { ErrorNotice } from "../parts/status.js";
import { linkToManual } from "../state/route.js";

let loadedManual: ViewTopic | undefined;

export function ManualPage({
  section,
  topic,
}: {
  readonly section: string;
  readonly topic: string;
}): VNode {
  const [viewTopic, setViewTopic] = useState(() => loadedManual);
  const [error, setError] = useState<string>();
  useEffect(() => {
    loadManual().then(
      (loaded) => setViewTopic(() => loaded),
      (cause: unknown) => setError(messageOf(cause)),
    );
  }, []);
  const view = useMemo(() => viewTopic?.(topic, section), [viewTopic, topic, section]);
  useEffect(() => {
    const heading = document.getElementById(view?.kind === "page" ? view.section : "");
    if (heading === null) scrollTo(0, 0);
    else heading.scrollIntoView();
  }, [view]);
  if (error !== undefined) return <ErrorNotice text={`The manual cannot be loaded: ${error}`} />;
  if (view === undefined) return <p>Loading…</p>;
  if (view.kind === "results") return <Results query={topic} results={view.results} />;
  // The HTML is made of Skep's own pages. The address only chooses among them.
  return <article class="manual" dangerouslySetInnerHTML={{ __html: view.html }} />;
}

function Results({
  query,
  results,
}: {
  readonly query: string;
  readonly results: readonly SearchResult[];
}): VNode {
  return (
    <article class="manual">
      <h1>The manual about “{query}”</h1>
      {results.length === 0 && <p>No page has these words.</p>}
      {results.map(({ context, page, section }) => (
        <section key={page.path}>
          <h2>
            <a href={linkToManual(page.topic, section)}>{page.title}</a>
          </h2>
          <p>
            <Message text={context} />
          </p>
        </section>
      ))}
    </article>
  );
}

/** The manual and its parser are loaded on first use, because the other views do not need them. */
async function loadManual(): Promise<ViewTopic> {
  if (loadedManual !== undefined) return loadedManual;
  const [files, { topicViewer }] = await Promise.all([
    request("GET /dashboard/manual.json"),
    import("../parts/manual-html.js"),
  ]);
  loadedManual = topicViewer(files);
  return loadedManual;
}
