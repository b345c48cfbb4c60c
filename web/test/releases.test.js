// The cluster approves by token. The token of dev has pushed zinc-mine 1.1.0, and a wrong back-door 1.0.0.
import assert from "node:assert/strict";
import { test } from "node:test";
import { button, cells, consoleAs, go, hash, operate, origin, rows, sees, tab } from "./browser.js";
import { auditSizes, decide, review } from "./deciding.js";

const [game, version] = ["zinc-mine", "1.1.0"];
const pushed = `#games/release?game=${game}&version=${version}`;
const long = { skip: !process.env.EDGEREEL_LONG };
const ben = { "Your name": "ben", Reason: "read <b>all</b> of it" };
const halt = `Halt ${game}`;
const checks = (page) => page.getByRole("list", { name: "Checks" }).getByRole("listitem");
const stateOf = async () => (await operate("StudioService/GetRelease", { game, version })).release;

/** Waits until the page shows a state, and checks its buttons and that the whole report is there. */
async function shows(page, state, moves) {
  await page.locator("h1 + p").getByText(state, { exact: true }).waitFor();
  await sees(page, "mode base declares an RTP of");
  await checks(page).first().waitFor();
  assert.deepEqual(await page.locator("main button").allInnerTexts(), moves, state);
}

test("a rejected release shows every failure, and can be found by its state", long, async (t) => {
  const page = await consoleAs(t, "BEN", "#games");
  await page.getByLabel("State").selectOption({ label: "rejected" });
  await button(page, "Apply").click();
  await sees(page, "only the releases that match");
  assert.match(String(await cells(page, "Releases")), /^back-door,1.0.0,rejected,(?!.*zinc)/);
  await auditSizes(page, "releases-filtered");
  await go(page, "1.0.0");
  await shows(page, "rejected", []);
  const [, failed] = /(\d+) failed/.exec(await page.getByText(/^Report /).innerText());
  assert.ok(failed > 1);
  assert.equal(
    await checks(page)
      .filter({ hasText: /^failed/ })
      .count(),
    Number(failed),
  );
  await auditSizes(page, "release-rejected");
});

test("the pusher cannot approve, and a studio only reads its own", long, async (t) => {
  const pusher = await tab(t);
  await pusher.goto(`${origin}/console${hash}`);
  await go(pusher, "Games");
  await go(pusher, version);
  await sees(pusher, "You pushed it, so it needs a second approver.");
  await shows(pusher, "checked", ["Retire"]);
  await shows(await consoleAs(t, "STUDIO", pushed), "checked", []);
  const rival = await consoleAs(t, "RIVAL", pushed);
  await sees(rival, "there is no release");
  assert.equal(await checks(rival).count(), 0);
});

test("an administrator takes a release live and back", async (t) => {
  const page = await consoleAs(t, "BEN", pushed);
  await shows(page, "checked", ["Approve", "Retire"]);
  await decide(page, "Approve", ben, "zinc-mine 1.1.0 is approved.");
  await shows(page, "approved", ["Start a canary", "Promote", "Retire"]);
  await review(page, "Start a canary", { ...ben, Share: "0.29" });
  await sees(page, "will be a canary for 0.29 %");
  await auditSizes(page, "release-canary-form");
  await button(page, "Confirm").click();
  await shows(page, "canary for 0.29 %", ["Change the share", "Promote", "Roll back", halt]);
  assert.equal((await stateOf()).canaryShareX10000, 29);

  // Two people change the share, and give the same reason.
  const late = await consoleAs(t, "BEN", pushed);
  await review(late, "Change the share", { ...ben, "Your name": "cy", "Share of": "1" });
  await decide(page, "Change the share", { ...ben, "Share of": "100" }, "zinc-mine 1.1.0 is a canary for 100 %.");
  await button(late, "Confirm").click();
  await sees(late, /Not applied: .* has changed since you read it: ben last set it to a canary for 100%/);
  await auditSizes(late, "release-stale");
  assert.equal((await stateOf()).canaryShareX10000, 10_000);
  await button(late, "Cancel").click();
  await shows(late, "canary for 100 %", ["Change the share", "Promote", "Roll back", halt]);

  // The first response is lost, so the next node has to recognise the same decision.
  const lose = async (route) => {
    await operate("StudioService/MoveRelease", route.request().postDataJSON(), process.env.EDGEREEL_BEN_TOKEN);
    await route.abort();
  };
  await page.route("**/MoveRelease", lose, { times: 1 });
  await review(late, "Roll back", { ...ben, Reason: "stop the canary" });
  await review(page, "Promote", ben);
  await sees(page, "Version 1.0.0 will be retired.");
  await button(page, "Confirm").click();
  await sees(page, "zinc-mine 1.1.0 is live. A rollback restores 1.0.0.");
  await button(late, "Confirm").click();
  await sees(late, /Not applied: .* ben last set it to live; a rollback restores 1\.0\.0/);
  await shows(page, "live", ["Roll back", "Retire", halt]);

  await decide(page, halt, { Reason: "pays <b>twice</b>" }, /zinc-mine is halted in \d+ shards\./);
  await rows(page, "Halts and quarantines").getByText("pays <b>twice</b>").waitFor();
  await shows(page, "halted", ["Roll back", "Retire", `Resume ${game}`]);
  await auditSizes(page, "release-halted");
  await go(page, "Games");
  await rows(page, "Releases")
    .filter({ hasText: /zinc-mine.*live,.*halted/ })
    .waitFor();
  await auditSizes(page, "games-halted");
  await decide(page, `Resume ${game}`, { Reason: "it does not" }, /zinc-mine is resumed in \d+ shards\./);
  await page.getByRole("heading", { name: "Halts and quarantines" }).waitFor({ state: "detached" });
  await go(page, version);

  await decide(page, "Roll back", ben, "zinc-mine 1.1.0 is rolled back. The live version is 1.0.0.");
  await shows(page, "rolled back", ["Approve"]);
  assert.deepEqual(
    (await cells(page, "History")).slice(2).map(([, state, , reason]) => [state, reason]),
    ["approved", "canary for 0.29 %", "canary for 100 %", "live", "rolled back"].map((state) => [state, ben.Reason]),
  );

  await go(page, "Games");
  await page.getByRole("searchbox").fill("Zinc@1.1");
  await button(page, "Apply").click();
  await sees(page, "only the releases that match");
  assert.match(String(await cells(page, "Releases")), /^zinc-mine,1.1.0,rolled back;/);
  assert.equal(await rows(page, "Releases").count(), 1);
});

test("an administrator rejects a revision, and retires the only version of a game", long, async (t) => {
  const page = await consoleAs(t, "BEN", `${pushed}%2Br1`);
  await decide(page, "Reject", ben, "zinc-mine 1.1.0+r1 is rejected.");
  await go(page, "Games");
  await rows(page, "Releases").filter({ hasText: "harbor-lines" }).getByRole("link").first().click();
  await sees(page, "There is no earlier version to roll back to.");
  await decide(page, "Retire", ben, /harbor-lines \S+ is retired\./);
});

test("a later page of releases leads back", long, async (t) => {
  const page = await consoleAs(t, "BEN", "#games?from=ember-vault,lantern-ways");
  for (const first of ["lantern-ways", "ember-vault"]) {
    await sees(page, `only the games from ${first} to`);
    await go(page, "Show the previous games");
  }
  await rows(page, "Releases").getByText("back-door").waitFor();
});
