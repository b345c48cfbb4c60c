import assert from "node:assert/strict";
import { test } from "node:test";
import { audit, button, cells, consoleAs, go, rows, search, sees } from "./browser.js";

const round = process.env.EDGEREEL_WINNING_ROUND;

test("staff find a prize in the pots, the statement and the reports", async (t) => {
  const page = await consoleAs(t, "STAFF");
  await go(page, "Jackpots");
  await sees(page, "No winner is waiting.");
  assert.match(String(await cells(page, "Pool demo of demo")), /^mini,[\d.]+ EUR,.*,grand,/);
  assert.equal(await button(page, "Adjust a pot").count(), 0);
  const [, , prize] = (await cells(page, "Latest winners")).find((row) => row[4] === `…${round.slice(26)}`);
  await go(page, "Support");
  await search(page, round.split("-")[0]);
  await rows(page, "Ledger entries")
    .filter({ hasText: `jackpot: ${prize}` })
    .first()
    .waitFor();
  await go(page, "Reports");
  for (const report of ["Liability", "Reconciliation"]) {
    await go(page, report);
    await page.getByRole("heading", { name: report, exact: true }).waitFor();
    await rows(page, "Jackpot liability").filter({ hasText: "demo/mini" }).first().waitFor();
  }
});

test("an adjustment needs two administrators, who also see a pool's share of a release's RTP", async (t) => {
  const confirm = async (page, name) => {
    await page.getByLabel("Your name").fill(name);
    await page.getByLabel("Reason").fill("<b>launch</b>");
    await button(page, "Review").click();
    await sees(page, "Move 12.50 EUR from the brand's own money to demo/demo/grand (EUR)?");
    await button(page, "Confirm").click();
  };
  const added = async (page) => (await cells(page, "Funds"))[0][2];
  const ann = await consoleAs(t, "ANN", "#jackpots");
  await button(ann, "Adjust a pot").click();
  await ann.locator("select[name=To]").selectOption("demo/demo/grand (EUR)");
  await ann.getByLabel("Amount").fill("12.5");
  await confirm(ann, "ann");
  await sees(ann, "needs a second approver");
  assert.equal(await added(ann), "0.00 EUR");

  const ben = await consoleAs(t, "BEN", "#jackpots");
  await button(ben, "Approve").click();
  await audit(ben, "console-jackpots");
  await confirm(ben, "ben");
  await sees(ben, "Moved 12.50 EUR");
  assert.equal(await added(ben), "12.50 EUR");
  assert.match(String(await cells(ben, "Adjustments")), /applied.*ann, ben,<b>launch<\/b>$/);
  await go(ben, "Games");
  await rows(ben, "Releases").filter({ hasText: "harbor-lines" }).getByRole("link").first().click();
  await sees(ben, /Jackpots add to this game's RTP: \d\.\d\d % at demo in EUR/);
});

test("the page does not say that nobody waits if it cannot know", async (t) => {
  const page = await consoleAs(t, "STAFF");
  await page.evaluate(() => {
    const { json } = Response.prototype;
    Response.prototype.json = async function () {
      return { ...(await json.call(this)), ...self.fault };
    };
    self.fault = { unreadShards: [2] };
  });
  await go(page, "Jackpots");
  await sees(page, "Winners may be waiting in shard 2");
  assert.equal(await page.getByText("No winner is waiting").count(), 0);
  await page.evaluate("fault = { waitingClaims: 2, oldestClaimAtMs: String(Date.now() - 7_200_000) }");
  await sees(page, "have not decided 2 rounds. The oldest has waited 2 h.");
});
