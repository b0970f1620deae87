/** Checks of what a page looks like. With `SKEP_SCREENSHOTS=FOLDER` they also store pictures. */
import { join } from "node:path";

import axe from "axe-core";
import type { Page } from "playwright-core";
import { expect } from "vitest";

export const DESKTOP = { width: 1200, height: 720 };
const APPEARANCES = [
  { suffix: "-phone", colorScheme: "dark", size: { width: 375, height: 720 } },
  { suffix: "", colorScheme: "light", size: DESKTOP },
] as const;

/** In both themes, on a desktop and a phone: axe finds nothing, and the page does not scroll sideways. */
export async function reviewPage(page: Page, name: string): Promise<void> {
  if (await page.evaluate("window.axe === undefined")) await page.evaluate(axe.source);
  for (const { colorScheme, size, suffix } of APPEARANCES) {
    await page.emulateMedia({ colorScheme });
    await page.setViewportSize(size);
    await storePicture(page, name + suffix);
    const found = await page.evaluate<axe.Result[]>(
      "axe.run({ resultTypes: ['violations'] }).then((all) => all.violations)",
    );
    expect(
      found.map(({ help, nodes }) => `${help}: ${nodes[0]?.html}`),
      name + suffix,
    ).toEqual([]);
    expect(await page.evaluate("document.documentElement.scrollWidth"), name + suffix).toBe(
      size.width,
    );
  }
}

export async function storePicture(page: Page, name: string): Promise<void> {
  const folder = process.env["SKEP_SCREENSHOTS"];
  if (folder !== undefined)
    await page.screenshot({ path: join(folder, `${name}.png`), fullPage: true });
}
