import assert from "node:assert/strict";
import { test } from "node:test";
import { audit, cells, go, hash, origin, sees, tab } from "./browser.js";
import { decide } from "./deciding.js";

test("an approver reads what an outdated revision changes now, and accepts it", async (t) => {
  const page = await tab(t);
  await page.goto(`${origin}/console${hash}`);
  await go(page, "Games");
  await go(page, "1.1.0");
  await go(page, "1.1.0+r2");
  await sees(page, "checked, but needs a new review");
  const changes = await cells(page, "Changes to the rules");
  assert.deepEqual(
    changes.map((row) => row.slice(0, 3)),
    [
      ["all", "pay_table[1]", "material"],
      ["en", "sections[0].paragraphs[2]", "wording"],
    ],
  );
  assert.match(changes[1][4], /^The comet is <b>wild<\/b>: it stands/);
  assert.deepEqual(await page.locator("mark").allTextContents(), ["100× ", "100.0× ", "wild: ", "<b>wild</b>: "]);
  const checks = page.getByRole("list", { name: "Checks" });
  assert.doesNotMatch(await checks.innerText(), /pay-table/, "the release's comparison is not that of its revision");
  await audit(page, "revision-review");
  await decide(
    page,
    "Accept the open points and approve",
    { "Your name": "ben", Reason: "read again" },
    "approved with open points",
  );
});
