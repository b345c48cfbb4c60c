import assert from "node:assert/strict";
import { tab, violations } from "./browser.js";

export const viewport = { width: 390, height: 740 };

export const phone = (t) => tab(t, { viewport, hasTouch: true, reducedMotion: "reduce" });

/** Holds the current view to axe-core and to the phone's width. */
export async function inspect(page, name) {
  const directory = process.env.EDGEREEL_SCREENSHOTS;
  if (directory) await page.screenshot({ path: `${directory}/phone-${name}.png`, caret: "initial" });
  assert.deepEqual(await violations(page), [], name);
  const tooWide = await page
    .locator("html, dialog")
    .evaluateAll((all) => all.some((e) => e.scrollWidth > e.clientWidth));
  assert.ok(!tooWide, `${name} scrolls sideways`);
}
