/** Every view has an address: `#/services/web/logs`. */
import { useEffect, useState } from "preact/hooks";

export function linkTo(...segments: readonly string[]): string {
  return `#/${segments.map(encodeURIComponent).join("/")}`;
}

/** @param section is empty for a link to the whole page. */
export function linkToManual(topic: string, section: string): string {
  return section === "" ? linkTo("docs", topic) : linkTo("docs", topic, section);
}

export function useRoute(): readonly string[] {
  const [hash, setHash] = useState(location.hash);
  useEffect(() => {
    const update = (): void => setHash(location.hash);
    update();
    addEventListener("hashchange", update);
    return () => removeEventListener("hashchange", update);
  }, []);
  try {
    return hash.slice(2).split("/").map(decodeURIComponent);
  } catch {
    // The address is malformed. No page has this name, so none is found.
    return [hash];
  }
}
