/** Navigation, search and theme, and their keys. */
import type { VNode } from "preact";
import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";

import { linkTo } from "../state/route.js";
import { Tabs } from "./tabs.js";

const SECTIONS = {
  "": "Status",
  services: "Services",
  events: "Events",
  managers: "Managers",
  secrets: "Secrets",
  docs: "Manual",
};

export function Header({
  query,
  section,
}: {
  readonly query: string;
  readonly section: string;
}): VNode {
  const search = useRef<HTMLInputElement>(null);
  useLayoutEffect(() => {
    const onKey = (event: KeyboardEvent): void => handleKey(event, search.current);
    addEventListener("keydown", onKey);
    return () => removeEventListener("keydown", onKey);
  }, []);
  useEffect(() => {
    // While the user types, the address lags behind.
    const input = search.current;
    if (input !== null && (section !== "search" || input !== document.activeElement))
      input.value = query;
  }, [query, section]);
  return (
    <header>
      <a class="logo" href={linkTo()}>
        Skep
      </a>
      <Tabs label="Sections" base={[]} tabs={SECTIONS} current={section} />
      <input
        ref={search}
        type="search"
        aria-label="Search"
        aria-keyshortcuts="/"
        placeholder="Search ( / )"
        onInput={({ currentTarget }) =>
          location[section === "search" ? "replace" : "assign"](
            linkTo("search", currentTarget.value),
          )
        }
        onKeyDown={({ key }) => {
          if (key === "Enter") document.querySelector<HTMLElement>("main td a")?.click();
        }}
      />
      <ThemeButton />
    </header>
  );
}

/** `/` searches, and digits go to the sections. */
function handleKey(event: KeyboardEvent, search: HTMLInputElement | null): void {
  const { altKey, ctrlKey, key, metaKey, target } = event;
  if (altKey || ctrlKey || metaKey || (target as Element).closest("input, textarea, dialog"))
    return;
  const section = Object.keys(SECTIONS)[Number(key) - 1];
  if (section !== undefined) location.assign(linkTo(section));
  if (key !== "/") return;
  event.preventDefault();
  search?.focus();
  search?.select();
}

function ThemeButton(): VNode {
  const [chosen, choose] = useState(localStorage.getItem("theme"));
  useLayoutEffect(() => {
    if (chosen === null) return;
    localStorage.setItem("theme", chosen);
    document.documentElement.style.colorScheme = chosen;
  }, [chosen]);
  const isDark =
    chosen === null ? matchMedia("(prefers-color-scheme: dark)").matches : chosen === "dark";
  return (
    <button onClick={() => choose(isDark ? "light" : "dark")}>{isDark ? "Light" : "Dark"}</button>
  );
}
