import assert from "node:assert/strict";
import { test } from "node:test";
import { audit, buy, link, playRound, spin, tab, verifyNewest } from "./browser.js";

test("a bought round offers its plans and the gamble, and is verified", async (t) => {
  const page = await tab(t);
  await page.goto(link);
  await buy(page);
  await page.getByText("An even chance").waitFor();
  assert.deepEqual(await page.locator(".choice b").allTextContents(), ["Squall", "Drizzle", "Tempest", "Gamble"]);
  await page.getByText("A gamble risks 4–12 free spins").waitFor();
  await audit(page, "storm-peak");
  await spin(page, () => page.getByRole("button", { name: "gamble" }).click());
  await audit(page, "storm-peak-gamble");
  await playRound(page);
  assert.match(await verifyNewest(page), /^Verified/);
});
