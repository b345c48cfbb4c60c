import assert from "node:assert/strict";
import { test } from "node:test";
import { audit, link, playRound, tab, verifyNewest } from "./browser.js";

test("a studio's own game is played and verified", async (t) => {
  const page = await tab(t);
  await page.goto(link);
  await playRound(page);
  assert.match(await verifyNewest(page), /^Verified/);
  await audit(page, "preview");
});
