import assert from "node:assert/strict";
import { test } from "node:test";
import { audit, cells, go, hash, origin, sees, tab } from "./browser.js";

test("a suspended mode comes first, and links to its evidence", async (t) => {
  const page = await tab(t);
  await page.goto(`${origin}/console${hash}`);
  await go(page, "Games");
  await sees(page, "1 RTP alarm.");
  assert.match(String(await cells(page, "Return to player")), /^back-door 1\.0\.0,base,\W*suspended/);
  await audit(page, "games-alarm");
  await go(page, "back-door 1.0.0");
  await sees(page, "no strategy should return more than 0.9600");
  await audit(page, "release-alarm");
});

test("the approver of a release that passed sees what was shown", async (t) => {
  const page = await tab(t);
  await page.goto(`${origin}/console${hash}`);
  await go(page, "Games");
  await go(page, "1.1.0");
  await sees(page, /^checked$/);
  await sees(page, "mode base declares an RTP of");
});
