import assert from "node:assert/strict";
import { test } from "node:test";
import { cells, go, hash, origin, sees, tab } from "./browser.js";
import { auditSizes, decide } from "./deciding.js";

test("a suspended mode comes first, and links to its evidence", async (t) => {
  const page = await tab(t);
  await page.goto(`${origin}/console${hash}`);
  await go(page, "Games");
  await sees(page, "1 RTP alarm.");
  assert.match(String(await cells(page, "Return to player")), /^back-door 1\.0\.0,base,\W*suspended/);
  await auditSizes(page, "games-alarm");
  await go(page, "back-door 1.0.0");
  await sees(page, "no strategy should return more than 0.9600");
  await auditSizes(page, "release-alarm");
  await sees(page, "mode base declares an RTP of");
  await go(page, "Games");
  await sees(page, "1 RTP alarm.");
  const fields = { "Your name": "ben", Reason: "the lab has looked at it" };
  assert.deepEqual(await page.locator("main button").allInnerTexts(), [
    "Retire",
    "Clear the alarm of mode base",
    "Apply",
  ]);
  await decide(page, "Clear the alarm of mode base", fields, "The alarm of back-door 1.0.0 is cleared.");
  await sees(page, /^[\d,]+ rounds so far/);
});

test("the approver of a release that passed sees what was shown", async (t) => {
  const page = await tab(t);
  await page.goto(`${origin}/console${hash}`);
  await go(page, "Games");
  await go(page, "1.1.0");
  await sees(page, /^checked$/);
  await sees(page, "mode base declares an RTP of");
});
