/** A shell in a task's container. A click starts it, never a link alone. */
import type { VNode } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";

import { messageOf } from "../api/requests.js";
import { ErrorNotice } from "./status.js";

export function Shell({ taskId }: { readonly taskId: string }): VNode {
  const screen = useRef<HTMLDivElement>(null);
  const button = useRef<HTMLButtonElement>(null);
  const [session, setSession] = useState(0);
  const [error, setError] = useState<string>();
  useEffect(() => {
    const { current: parent } = screen;
    const closed = new AbortController();
    const onLeave = (): void => button.current?.focus();
    setError(undefined);
    if (session > 0 && parent !== null)
      // The terminal is loaded on demand, because it is several times as large as the rest of the
      // dashboard.
      import("./terminal.js")
        .then(({ openTerminal }) => openTerminal({ parent, taskId, onLeave }, closed.signal))
        .catch((cause: unknown) => setError(messageOf(cause)));
    return () => closed.abort();
  }, [session]);
  return (
    <>
      <p class="row">
        <button ref={button} onClick={() => setSession(session + 1)}>
          Start a shell
        </button>
        <small>Shift+Esc leaves the terminal.</small>
      </p>
      <ErrorNotice text={error} />
      <div class="shell" ref={screen} />
    </>
  );
}
