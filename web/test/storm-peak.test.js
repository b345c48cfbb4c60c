import assert from "node:assert/strict";
import { test } from "node:test";
import { audit, link, playRound, spin, tab, verifyNewest } from "./browser.js";

test("a bought round offers its plans and the gamble, and is verified", async (t) => {
  const page = await tab(t);
  await page.goto(link);
  await page.getByLabel("Mode").selectOption("buy");
  await spin(page);
  assert.deepEqual(await page.locator(".spin").allTextContents(), ["squall", "drizzle", "tempest", "gamble"]);
  await audit(page, "storm-peak");
  await spin(page, () => page.getByRole("button", { name: "gamble" }).click());
  await audit(page, "storm-peak-gamble");
  await playRound(page);
  assert.match(await verifyNewest(page), /^Verified/);
});
