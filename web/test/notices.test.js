// What the play page tells a player: notices across reloads, refusals and their ends, and what a small phone shows.
import assert from "node:assert/strict";
import { test } from "node:test";
import { audit, button, buy, link, operate, sees, spin, tab } from "./browser.js";
import { newCustomer } from "./customer.js";
import { denyStorage, holdStep, loaded, overHTTPS, release, reload } from "./interrupt.js";
import { inspect } from "./phone.js";

const small = { viewport: { width: 320, height: 568 }, hasTouch: true, reducedMotion: "reduce" };
const euros = (minor) => `€${(minor / 100).toFixed(2)}`;
const paid = async ({ statement }) => (await statement()).reduce((sum, line) => sum + Number(line.paidMinor ?? 0), 0);
const setLimits = ({ wallet }, limits) =>
  operate("ProtectionService/SetLimits", { wallet, key: crypto.randomUUID(), reason: "a test", ...limits });

async function open(t, url, ...preparations) {
  const page = await tab(t, small);
  for (const prepare of preparations) await prepare(page);
  await page.goto(url).then(() => loaded(page));
  return page;
}

/** Checks that a notice survives a reload until the player has confirmed it, and no longer. */
async function showsOnce(page, text, confirm = "Continue") {
  await sees(page.getByRole("dialog"), text);
  await reload(page);
  await sees(page.getByRole("dialog"), text);
  await button(page, confirm).click();
  await page.getByRole("dialog").waitFor({ state: "detached" });
  await reload(page);
  assert.equal(await page.getByRole("dialog").count(), 0);
}

test("the end of free rounds is announced after a reload, also on another device", async (t) => {
  const customer = await newCustomer();
  await customer.grant("g", "harbor-lines", 2, { stakeMinor: 200 });
  const page = await open(t, await customer.launch("harbor-lines"), overHTTPS, denyStorage);
  await showsOnce(page, "You have 2 free rounds", "Play later");
  await page.getByLabel("Stake").selectOption("20");
  await spin(page);
  const paidBeforeMinor = await paid(customer);
  await button(page, "Play now").click();
  await showsOnce(page, "You have 2 free rounds");
  await button(page, "Autoplay").click();
  await sees(page.getByRole("dialog"), "Your casino pays the stake of €2.00");
  await button(page, "Cancel").click();
  await spin(page);
  await (await holdStep(page, () => button(page, "Free round").click())).play();
  await reload(page);
  await release(page);
  const total = euros((await paid(customer)) - paidBeforeMinor);
  const text = RegExp(`They won ${total} in total.*each spin costs €0.20 from your balance`);
  await inspect(page, "free-over");
  await showsOnce(page, text);
  await sees(page, "Last round: ");
  await showsOnce(await open(t, await customer.launch("harbor-lines")), text);
});

test("a further grant ends a postponement, and a total is not repeated", async (t) => {
  const customer = await newCustomer();
  await customer.grant("first", "harbor-lines", 1);
  const page = await open(t, await customer.launch("harbor-lines"));
  await button(page, "Play later").click();
  await customer.grant("second", "harbor-lines", 5, { expiresAtMs: Date.now() + 7_200_000 });
  await showsOnce(page, "You have 1 free round");
  await spin(page);
  await button(page, "Continue").click();
  await showsOnce(page, "You have 5 free rounds");
  await operate("PromotionService/CancelFreeRounds", { wallet: customer.wallet, grantId: "second", reason: "test" });
  await showsOnce(page, "Your free rounds are over");
});

async function finishForPlayer({ wallet, player }) {
  const [{ session, openRound }] = (await operate("GetWallet", { wallet })).wallet.sessions;
  const staff = { player, person: "ann", reason: "a test" };
  await operate("BlockPlayer", { ...staff, key: "block" });
  const request = { wallet, session, round: openRound.round, resolution: "RESOLUTION_PLAY_ON", reason: "a test" };
  for (const approver of ["ann", "ben"]) await operate("ResolveRound", { ...request, approver });
  await operate("UnblockPlayer", { ...staff, key: "unblock" });
}

test("a round that was finished for the player is announced after a new launch", async (t) => {
  const customer = await newCustomer();
  const page = await open(t, await customer.launch("comet-spins"));
  await buy(page);
  await page.goto("about:blank");
  await finishForPlayer(customer);
  await page.goto(await customer.launch("comet-spins"));
  await showsOnce(page, `finished for you while you were away. It paid ${euros(await paid(customer))}`);
  await sees(page, RegExp(`Last round: .*${euros(await paid(customer))}`));
});

test("another window's unconfirmed notice does not hide a later one", async (t) => {
  const customer = await newCustomer();
  const page = await open(t, await customer.launch("comet-spins"));
  await spin(page);
  while (await page.getByLabel("Stake").isDisabled()) await spin(page);
  await buy(page);
  const key = `edgereel.seen.${customer.wallet}.comet-spins`;
  await page.evaluate(
    (mark) => localStorage.setItem(...mark),
    [key, JSON.stringify({ missed: `${customer.wallet}-1` })],
  );
  await page.goto("about:blank");
  await finishForPlayer(customer);
  await page.goto(await customer.launch("comet-spins"));
  await showsOnce(page, "finished for you while you were away");
});

test("a bonus of unknown cost is not called a win after a reload", async (t) => {
  const customer = await newCustomer();
  const page = await open(t, await customer.launch("comet-spins"));
  await buy(page);
  while (await page.getByLabel("Stake").isDisabled()) await spin(page);
  const paidMinor = await paid(customer);
  const play = await customer.openSession("lantern-ways");
  for (let n = 0; n < 201; n++) await play();
  await reload(page);
  await sees(page, `Last round: ${paidMinor ? euros(paidMinor) : "No win"}`);
});

test("a reality check is due once, whatever is reloaded, and names no loss of nothing", async (t) => {
  const customer = await newCustomer();
  await setLimits(customer, { realityCheckIntervalMs: 600_000 });
  // The player has been here for eleven minutes more than the ledger knows.
  const later = (key, value) =>
    key === "realityCheck" && value ? { ...value, elapsedMs: Number(value.elapsedMs ?? 0) + 660_000 } : value;
  const page = await open(t, await customer.launch("harbor-lines"), overHTTPS, (page) =>
    page.route(/\/(GetWallet|OpenSession)$/, async (route) => {
      const response = await route.fetch();
      await route.fulfill({ response, json: JSON.parse(await response.text(), later) });
    }),
  );
  await showsOnce(page, "playing for 11 minutes, and have neither won nor lost.", "Keep playing");
  await release(page);
});

test("a blocked player learns the kind of block and its term, but not its reason", async (t) => {
  const untilMs = Date.UTC(2099, 0, 1, 6, 30); // noon in the tab's time zone
  const blocked = "Your account is blocked. For details, contact support.";
  const kept = "Any unfinished round is saved, and its win is yours.";
  for (const [block, text] of [
    [
      { selfExclusion: true, untilMs },
      "You have excluded yourself until Jan 1, 2099, 12:00 PM. Your casino can then lift the exclusion.",
    ],
    [{ selfExclusion: true }, "You have excluded yourself permanently."],
    [{ untilMs }, `${blocked} You can play again on Jan 1, 2099, 12:00 PM.`],
    [{ freezeMoney: true }, blocked],
  ]) {
    const { launch, player } = await newCustomer();
    const [page, unused] = [await open(t, await launch("harbor-lines")), await launch("harbor-lines")];
    await spin(page);
    await operate("BlockPlayer", { player, key: "k", person: "ann", reason: "a private reason", ...block });
    const says = async (page) =>
      assert.equal((await page.locator("dialog p").innerText()).replace(/\s/g, " "), `${text} ${kept}`);
    await says(page);
    if (block.selfExclusion && block.untilMs) await inspect(page, "excluded").then(() => audit(page, "excluded"));
    await reload(page);
    await says(page);
    await says(await open(t, unused));
  }
});

test("a limit says when it ends", async (t) => {
  const customer = await newCustomer();
  const page = await open(t, await customer.launch("harbor-lines"));
  await spin(page);
  await setLimits(customer, { sessionTimeMs: 1 });
  await spin(page);
  await sees(page, /You have reached your time limit\. You can play again on \w+ \d+, \d{4}, \d/);
});

test("a refusal stays with its game and its bet", async (t) => {
  const { wallet, player, grant } = await newCustomer();
  const { token } = await operate("IssuePlayerToken", { player, wallet, ttlSeconds: 600 });
  const page = await tab(t, { reducedMotion: "reduce" });
  const refused = async (game) => {
    await page.getByRole("link", { name: game }).click();
    await button(page, "Spin").waitFor();
    assert.equal(await page.locator(".trouble").innerText(), "");
    await page.getByLabel("Stake").selectOption("500000");
    await spin(page);
    await sees(page, "Your balance is too low");
  };
  await page.goto(`${link}&wallet=${wallet}&token=${token}`);
  await refused("Quarry Falls");
  await page.getByRole("link", { name: "Lobby" }).click();
  await refused("Harbor Lines");
  await grant("g", "harbor-lines", 1);
  await button(page, "Continue").click();
  assert.equal(await page.locator(".trouble").innerText(), "");
});

test("a window does not play on a bonus that another one has continued, and a choice leaves the reels large", async (t) => {
  const customer = await newCustomer();
  const first = await tab(t, { ...small, bonusPlaysOn: true });
  await first.goto(await customer.launch("ember-vault"));
  await sees(first, "Tap Spin");
  await buy(first);
  await inspect(first, "choice-320");
  const [reels, spinButton] = [await first.locator("canvas").boundingBox(), await first.locator(".spin").boundingBox()];
  assert.ok(reels.height >= 170 && spinButton.y + spinButton.height <= 568, JSON.stringify([reels, spinButton]));

  const second = await open(t, await customer.launch("ember-vault"));
  await spin(second, () => button(second, /^Steady/).click());
  await sees(first, "4 respins left");
  assert.equal(await first.locator(".auto").innerText(), "Play on");
});
