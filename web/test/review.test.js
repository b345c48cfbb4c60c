import assert from "node:assert/strict";
import { test } from "node:test";
import { audit, button, cells, go, hash, origin, rows, sees, tab } from "./browser.js";

test("an approver reads what is open and accepts it with a reason", async (t) => {
  const page = await tab(t);
  await page.goto(`${origin}/console${hash}`);
  await go(page, "Games");
  await rows(page, "Releases").getByText("needs review").waitFor();
  await go(page, "1.0.1");
  await sees(page, "What is open");
  await audit(page, "release-review");
  await button(page, "Accept the open points and approve").click();
  await page.getByLabel("Reason").fill(process.env.EDGEREEL_REASON);
  for (const [person, result] of [
    ["ann", /ann pushed .* cannot approve it. It needs a second approver./],
    ["ben", "approved with open points"],
  ]) {
    await page.getByLabel("Your name").fill(person);
    await button(page, "Review").click();
    await button(page, "Confirm").click();
    await sees(page, result);
  }
  assert.ok(String(await cells(page, "History")).endsWith(process.env.EDGEREEL_REASON));
});
