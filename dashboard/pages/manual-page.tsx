/** A page of the manual: `#/docs/TOPIC/SECTION`. It also works while the cluster has no leader. */
import type { VNode } from "preact";
import { useEffect, useMemo, useState } from "preact/hooks";

import { messageOf, request } from "../api/requests.js";
import { ErrorNotice } from "../parts/status.js";

/** @returns undefined if the manual has no such page */
type RenderTopic = (topic: string) => string | undefined;

let loadedManual: RenderTopic | undefined;

export function ManualPage({
  section,
  topic,
}: {
  readonly section: string;
  readonly topic: string;
}): VNode {
  const [render, setRender] = useState(() => loadedManual);
  const [error, setError] = useState<string>();
  useEffect(() => {
    loadManual().then(
      (loaded) => setRender(() => loaded),
      (cause: unknown) => setError(messageOf(cause)),
    );
  }, []);
  const html = useMemo(() => render?.(topic), [render, topic]);
  useEffect(() => {
    const heading = document.getElementById(section);
    if (heading === null) scrollTo(0, 0);
    else heading.scrollIntoView();
  }, [html, section]);
  if (error !== undefined) return <ErrorNotice text={`The manual cannot be loaded: ${error}`} />;
  if (render === undefined) return <p>Loading…</p>;
  if (html === undefined) return <h1>Not found: {topic}</h1>;
  // The HTML is made of Skep's own pages. The address only chooses among them.
  return <article class="manual" dangerouslySetInnerHTML={{ __html: html }} />;
}

/** The manual and its parser are loaded on first use, because the other views do not need them. */
async function loadManual(): Promise<RenderTopic> {
  if (loadedManual !== undefined) return loadedManual;
  const [files, { topicRenderer }] = await Promise.all([
    request("GET /dashboard/manual.json"),
    import("../parts/manual-html.js"),
  ]);
  loadedManual = topicRenderer(files);
  return loadedManual;
}
