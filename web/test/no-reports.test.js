import assert from "node:assert/strict";
import { test } from "node:test";
import { audit, button, cells, go, hash, origin, rows, search, sees, tab } from "./browser.js";
import { newCustomer } from "./customer.js";

test("without the analytics service, the console shows the ledger and says what is missing", async (t) => {
  const { player, openSession } = await newCustomer();
  const { round } = await (await openSession("harbor-lines"))();
  const page = await tab(t);
  await page.goto(`${origin}/console${hash}`);
  await go(page, "Reports");
  await sees(page, /The report is not available: .*analytics service/);
  await go(page, "Money");
  await search(page, round);
  await sees(page, "Step 1");
  assert.match(String(await cells(page, "Steps")), /^1,.*,play,0.10,/);
  await search(page, player);
  await sees(page, /Transactions were not searched: .*analytics service/);
  await go(page, player);
  await sees(page, /The list of rounds is not available: .*analytics service/);
  await rows(page, "Ledger entries").getByRole("link").click();
  await button(page, "Replay").click();
  await sees(page, "with the same result");
  await audit(page, "support-no-reports");
});
