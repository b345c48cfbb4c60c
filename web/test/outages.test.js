// The console while the analytics service hangs, and while voters are down. The Go test passes the ids of processes
// that it has started.
import assert from "node:assert/strict";
import { test } from "node:test";
import { button, cells, demo, go, hash, origin, search, sees, signIn, tab } from "./browser.js";
import { auditSizes, review } from "./deciding.js";

const { EDGEREEL_ANALYTICS_PID, EDGEREEL_AREAS_CONSOLE, EDGEREEL_AREAS_TOKEN, EDGEREEL_US_PIDS } = process.env;

test("a hanging analytics service is named, and the nodes are not blamed", async (t) => {
  const page = await tab(t);
  await page.goto(`${origin}/console${hash}`);
  process.kill(Number(EDGEREEL_ANALYTICS_PID), "SIGSTOP");
  t.after(() => process.kill(Number(EDGEREEL_ANALYTICS_PID), "SIGCONT"));
  await go(page, "Reports");
  assert.match(await page.getByRole("status").innerText(), /the analytics service did not respond in time/);
  await auditSizes(page, "reports-hanging");
});

test("a lost quorum is named", async (t) => {
  const page = await tab(t);
  await page.goto(`${origin}/console${hash}`);
  for (const region of ["us-east", "ap-south"]) {
    await button(page, `Kill ${region}`).click();
    await button(page, `Really kill ${region}`).click();
  }
  await sees(page, "3 shards without a quorum");
  await auditSizes(page, "regions-no-quorum");
  const cause = /lost its quorum, because ap-south-1 and us-east-1 did not respond/;
  await go(page, "Support");
  await search(page, demo.players[0].wallet);
  await sees(page, cause);
  await auditSizes(page, "support-no-quorum");
  await page.goto(`${origin}/console#games/release?game=harbor-lines&version=1.0.0`);
  await review(page, "Retire", { "Your name": "ben", Reason: "a test" });
  await button(page, "Confirm").click();
  await page.getByRole("alert").getByText(cause).waitFor();
});

test("the shards of a dead area are counted", async (t) => {
  const page = await tab(t);
  await page.goto(EDGEREEL_AREAS_CONSOLE);
  await signIn(page, EDGEREEL_AREAS_TOKEN);
  await sees(page, "6 of 6 shards have a leader");
  const [first, second, last] = EDGEREEL_US_PIDS.split(" ").map(Number);
  for (const pid of [first, second]) process.kill(pid, "SIGKILL");
  await sees(page, "3 of 6 shards have a leader. Area us has no quorum.");
  assert.match(String(await cells(page, "Areas")), /^eu,connected,.*,us,no quorum,/);
  await auditSizes(page, "area-no-quorum");
  process.kill(last, "SIGKILL");
  await sees(page, "3 of 6 shards have a leader. Area us is unreachable.");
  assert.equal((await cells(page, "Shards")).length, 6);
  await auditSizes(page, "area-dead");
});
