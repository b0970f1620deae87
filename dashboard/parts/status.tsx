/** States and errors. */
import type { VNode } from "preact";

import type { Health } from "../state/health.js";

export function Status({ text, tone }: Health): VNode {
  return <span class={`status ${tone}`}>{text}</span>;
}

export function ErrorNotice({ text }: { readonly text: string | undefined }): VNode | null {
  return text ? (
    <p class="notice bad" role="alert">
      {text}
    </p>
  ) : null;
}
