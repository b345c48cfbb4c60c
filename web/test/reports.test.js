// The console's Reports page, on history.sql and on rounds that the tests play.
import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { test } from "node:test";
import { audit, button, cells, consoleAs, go, rows, sees } from "./browser.js";
import { newCustomer } from "./customer.js";

const june = "#reports/revenue?from=2025-06-01&to=2025-06-30";
const firstColumn = async (page, table) => [...new Set((await cells(page, table)).map(([cell]) => cell))].sort();

async function download(page, table) {
  const [file] = await Promise.all([page.waitForEvent("download"), button(page, `Download CSV: ${table}`).click()]);
  return { name: file.suggestedFilename(), lines: (await readFile(await file.path(), "utf8")).trim().split("\r\n") };
}

test("a month has charts and totals for each currency, and the link keeps the filters", async (t) => {
  const page = await consoleAs(t, "CLUSTER", june);
  await sees(page, "Final. Business days 2025-06-01 to 2025-06-30");
  assert.deepEqual(
    (await cells(page, "Revenue by currency")).map(([currency, , turnover]) => [currency, turnover]),
    [
      ["EUR", "192,000.00"],
      ["JPY", "9,600,000"],
    ],
  );
  assert.equal(await rows(page, "Revenue by day").count(), 60);
  await page.locator(".chart canvas").nth(3).waitFor();
  await audit(page, "reports-revenue");
  await go(page, "Free rounds");
  assert.deepEqual((await cells(page, "Free rounds by day"))[0], ["2025-06-30", "EUR", "132.00", "120.00", "600"]);
  await audit(page, "reports-free-rounds");

  await go(page, "Revenue");
  await sees(page, "Revenue by day");
  const filters = { From: "2025-06-05", To: "2025-06-05", Brand: "zenith", Game: "harbor-lines", Currency: "EUR" };
  for (const [label, value] of Object.entries(filters)) await page.getByLabel(label, { exact: true }).fill(value);
  await button(page, "Apply").click();
  await sees(page, "2025-06-05 to 2025-06-05");
  await page.reload();
  const { name, lines } = await download(page, "Revenue by day");
  assert.equal(name, "revenue-by-day_2025-06-05_2025-06-05.csv");
  assert.deepEqual(lines.slice(1), ['"2025-06-05","EUR",-32.00,1600.00,1632.00,-40.75,0.00,1600,0,50.00']);
  for (const [label, value] of Object.entries(filters))
    assert.equal(await page.getByLabel(label, { exact: true }).inputValue(), value);
  await page.getByLabel("From", { exact: true }).fill("2025-07-01");
  await button(page, "Apply").click();
  await sees(page, "is after the last");
});

test("the dates of today's report follow its figures over midnight", async (t) => {
  const page = await consoleAs(t, "CLUSTER");
  // A cluster cannot be taken to midnight, so the requests say which day it is.
  let today = "2025-06-05";
  await page.route("**/GetRevenue", (route) =>
    route.continue({ postData: route.request().postData().replaceAll("today", today) }),
  );
  await page.goto(`${page.url().split("#")[0]}#reports/revenue?from=today&to=today`);
  for (today of ["2025-06-05", "2025-06-06"]) {
    await sees(page, `Business days ${today} to ${today}`);
    for (const label of ["From", "To"]) assert.equal(await page.getByLabel(label, { exact: true }).inputValue(), today);
  }
});

test("a brand and a studio see only their own figures", async (t) => {
  assert.deepEqual(await firstColumn(await consoleAs(t, "ZENITH", june), "Revenue by brand"), ["zenith"]);
  const studio = await consoleAs(t, "STUDIO", june);
  assert.deepEqual(await firstColumn(studio, "Revenue by game"), ["comet-spins", "harbor-lines"]);
  assert.deepEqual(await studio.locator(".tabs a").allInnerTexts(), ["Revenue", "RTP", "Free rounds"]);
  await studio.goto(studio.url().replace("revenue", "large-wins"));
  await sees(studio, "The report is not available: the token has no role");
});

test("new rounds reach the liability, RTP, reconciliation and large wins", async (t) => {
  const { openSession, grant } = await newCustomer(undefined, "GBP");
  const play = await openSession("harbor-lines");
  for (let n = 0; n < 20; n++) await play();
  await grant("=1+1", "harbor-lines", 1000);
  let won;
  do won = await play({ grantId: "=1+1" });
  while (won.winMinor === "0");
  await (await openSession("ember-vault"))({ mode: "buy" });

  const page = await consoleAs(t, "OPERATOR", "#reports/liability?currency=GBP");
  assert.match(String(await cells(page, "Liability")), /^demo,ember-vault,GBP,[\d.]+,2.50,[\d.]+,1,/);
  await audit(page, "reports-liability");
  await go(page, "RTP");
  const [[rounds, declared, , , low, high]] = (await cells(page, "Return to player")).map((row) =>
    row.slice(5).map(Number.parseFloat),
  );
  assert.ok(rounds === 20 && low < declared && declared < high, String([rounds, low, declared, high]));
  await sees(page, "Provisional.");
  await audit(page, "reports-rtp");
  await go(page, "Reconciliation");
  const amounts = (await download(page, "Reconciliation")).lines[1].replaceAll(".", "").split(",").slice(3).map(Number);
  assert.deepEqual(amounts.splice(-4), [0, 0, 0, 0], "the parts of the corrections");
  const closing = amounts.pop();
  assert.ok(closing > 99_000 && closing === amounts.reduce((a, b) => a + b), String([...amounts, closing]));
  await audit(page, "reports-reconciliation");
  await go(page, "Large wins");
  const { name, lines } = await download(page, "Large wins");
  assert.match(name, /_provisional\.csv$/);
  assert.match(
    lines.find((line) => line.startsWith(`"${won.round}"`)),
    /,"'=1\+1",0\.00$/,
  );
  await audit(page, "reports-large-wins");
  await rows(page, "Large wins").filter({ hasText: "=1+1" }).getByRole("link").click();
  await sees(page, `Round ${won.round}`);
  await page.getByRole("img", { name: /^Reel 1: / }).waitFor();
});
