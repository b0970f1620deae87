/** Links to the views of one subject. */
import type { VNode } from "preact";

import { linkTo } from "../state/route.js";

interface TabsProps {
  readonly label: string;
  /** The part of the address that all tabs share. */
  readonly base: readonly string[];
  /** Titles, by the last part of the address. */
  readonly tabs: Readonly<Record<string, string>>;
  readonly current: string;
}

export function Tabs({ base, current, label, tabs }: TabsProps): VNode {
  return (
    <nav aria-label={label}>
      {Object.entries(tabs).map(([tab, title]) => (
        <a href={linkTo(...base, tab)} aria-current={tab === current ? "page" : undefined}>
          {title}
        </a>
      ))}
    </nav>
  );
}
