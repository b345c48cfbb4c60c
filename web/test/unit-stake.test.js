import assert from "node:assert/strict";
import { test } from "node:test";
import { buy, cells, finishRound, link, tab, verifyNewest } from "./browser.js";

test("rounds that cost a fraction of a cent are shown and verified", async (t) => {
  const page = await tab(t, { reducedMotion: "reduce" });
  await page.goto(link);
  // The first two rounds debit 7.53 and 7.52. The third is not played at the unit stake.
  for (const [stake, cost] of [
    ["10", "€7.525"],
    ["10", "€7.525"],
    ["50", "€37.625"],
  ]) {
    await page.getByLabel("Stake").selectOption(stake);
    await buy(page);
    await finishRound(page);
    const [newest] = await cells(page, "Your rounds");
    assert.ok(newest.includes(cost), String(newest));
    assert.match(await verifyNewest(page), /^Verified/);
  }
});
