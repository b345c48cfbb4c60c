// The play page beside the books of a casino that pays late.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import {
  audit,
  button,
  buy,
  demo,
  fitsDevices,
  link,
  operate,
  origin,
  playRound,
  rows,
  sees,
  spin,
  tab,
} from "./browser.js";

const sandboxFile = (name) => readFileSync(`${process.env.EDGEREEL_SANDBOX}/${name}`, "utf8").trim();
const Authorization = `Bearer ${sandboxFile("key")}`;
const euros = (minor) => (minor / 100).toLocaleString("en", { style: "currency", currency: "EUR" });
const unconfirmed = (kind, minor) => `Your casino has yet to confirm paying your ${kind} of ${euros(minor)}.`;
const refusedText = "Your casino has refused the payment. Please contact its support.";

async function setFaults(body) {
  const response = await fetch(`${sandboxFile("url")}/faults`, { method: "POST", headers: { Authorization }, body });
  assert.ok(response.ok, await response.text());
}

/** Adds up the player's rows in the casino's transaction file. */
function bookedMinor(player) {
  const booked = sandboxFile("transactions.csv")
    .split("\n")
    .map((row) => row.split(","))
    .filter((row) => row[4] === player);
  return booked.reduce((sum, row) => sum + Math.round(row[7] * 100) * (row[3] === "WITHDRAW" ? -1 : 1), 100_000);
}

async function open(t, player, game = "harbor-lines", faults = "") {
  await setFaults(faults);
  const casinoToken = sandboxFile(`${player}.token`);
  const request = { player, casinoToken, currency: "EUR", game, mode: "real", lobbyUrl: origin };
  const page = await tab(t, { reducedMotion: "reduce", viewport: { width: 390, height: 664 } });
  await page.addInitScript("delete self.WebTransport"); // the test counts requests
  await page.goto((await operate("LaunchService/Launch", request)).url);
  await page.locator(".spin").waitFor();
  return page;
}

/** Returns the amount of the first round that pays anything. */
async function playUntilWin(page) {
  for (;;) {
    await playRound(page);
    const [, amount] = (await page.locator(".outcome").innerText()).match(/€([\d,.]+)/) ?? [];
    if (amount) return Math.round(amount.replaceAll(",", "") * 100);
  }
}

/** Waits until the page says `owed`. The balance beside it must then be the casino's. */
async function expectScreen(page, player, owed) {
  await page
    .waitForFunction((text) => document.querySelector(".owed")?.textContent === text, owed)
    .catch(async () => assert.fail(`want "${owed}", but the page says: ${await page.locator(".stage").innerText()}`));
  assert.equal(await page.locator(".balance b").innerText(), euros(bookedMinor(player)));
}

/** Holds the hedges of the next step until its first attempt has a response. */
async function delayCopies(page) {
  const answered = page.waitForResponse("**/Play");
  let attempts = 0;
  await page.route("**/Play", async (route) => {
    if (attempts++ > 0) await answered;
    await route.continue();
  });
}

/** Resolves when the page's watch reports the state of a win. */
const watchedWin = (page) =>
  page.waitForResponse(async (response) => {
    const { changes = [] } = response.url().endsWith("/WatchWallet") ? await response.json() : {};
    return changes.some(({ delivery }) => delivery);
  });

test("a win is shown as owed while it is delayed and refused, and joins the balance when it is paid", async (t) => {
  const { player, wallet } = demo.players[0];
  const page = await open(t, player);
  await page.evaluate(() => {
    const line = document.querySelector(".owed");
    self.everOwed = false;
    new MutationObserver(() => (self.everOwed = true)).observe(line, { childList: true });
  });
  let reads = 0;
  page.on("request", (request) => {
    // The same call also probes nodes and prepares a session, but then has a second field.
    if (request.url().endsWith("/GetWallet") && request.postData() === JSON.stringify({ wallet })) reads++;
  });
  await Promise.all([watchedWin(page), playUntilWin(page)]);
  await expectScreen(page, player, "");
  assert.deepEqual([reads, await page.evaluate("everOwed")], [0, false], "a prompt win");

  await setFaults("win=hang");
  const winMinor = await playUntilWin(page);
  const unpaidMinor = bookedMinor(player);
  const owed = unconfirmed("win", winMinor);
  await expectScreen(page, player, owed);
  assert.match(await page.locator(".outcome").innerText(), /payment not confirmed/);
  assert.ok(reads > 0);
  await audit(page, "owed-delayed");

  await setFaults("win=refuse");
  const refused = `${owed} ${refusedText}`;
  await spin(page);
  await sees(page, "No bet was placed, because your casino must first confirm a payment.");
  await expectScreen(page, player, refused);
  await fitsDevices(page, "owed-refused", page, [".owed", ".trouble", ".balance", ".spin"]);

  // Without the casino's balance, the page gets the last known one.
  await setFaults("win=refuse&balance=refuse");
  await page.reload();
  await expectScreen(page, player, refused);
  assert.match(await page.locator(".outcome").innerText(), /^Last round: .* payment not confirmed/s);
  await button(page, "History").click();
  const newest = rows(page, "Your rounds").first();
  await newest.getByText("refused by the casino").waitFor();

  await setFaults("");
  // A new token ends the pause before the next attempt.
  await operate("IssuePlayerToken", { player, wallet, casinoToken: sandboxFile(`${player}.token`), ttlSeconds: 1 });
  await expectScreen(page, player, "");
  assert.equal(bookedMinor(player), unpaidMinor + winMinor);
  await newest.getByText(euros(winMinor)).last().waitFor();
  assert.doesNotMatch(
    `${await newest.innerText()} ${await page.locator(".outcome").innerText()}`,
    /refused|not confirmed/,
  );
});

test("dev's page shows a cancelled bet until its stake is back, and marks an unpaid win in its list", async (t) => {
  const { player } = demo.players[0];
  const page = await tab(t, { reducedMotion: "reduce" });
  await page.addInitScript("delete self.WebTransport");
  await page.goto(link);
  await page.getByRole("link", { name: "Harbor Lines" }).click();
  await page.locator(".spin").waitFor();
  const beforeMinor = bookedMinor(player);
  await setFaults("bet=book-and-hang&cancel=refuse");
  await delayCopies(page);
  await spin(page);
  // A copy of the request that reaches another node late is a further bet.
  const takenMinor = beforeMinor - bookedMinor(player);
  const cancelled =
    takenMinor === 10
      ? "A bet of €0.10 was cancelled. If your casino took the stake, it will be returned."
      : `${takenMinor / 10} bets of ${euros(takenMinor)} in total were cancelled. ` +
        "If your casino took the stakes, they will be returned.";
  await expectScreen(page, player, `${cancelled} ${refusedText}`);
  await sees(page, "Your casino is not responding, so no round was played.");
  await setFaults("win=refuse");
  await expectScreen(page, player, "");
  assert.equal(bookedMinor(player), beforeMinor);

  await playUntilWin(page);
  const note = rows(page, "Your rounds").first().getByText("refused by the casino");
  await note.waitFor();
  await audit(page, "owed-dev");
  await setFaults("");
  await note.waitFor({ state: "detached" });
  await expectScreen(page, player, "");
});

test("only its button answers a reality check, and an excluded player is told that their round is kept", async (t) => {
  const { player, wallet } = demo.players[1];
  await operate("ProtectionService/SetLimits", { wallet, key: "l", reason: "test", realityCheckIntervalMs: 600_000 });
  const page = await open(t, player);
  await playRound(page);
  await page.evaluate(() => {
    const now = performance.now.bind(performance);
    performance.now = () => now() + 600_000;
  });
  const check = page.getByRole("dialog", { name: "Reality check" });
  await check.waitFor();
  await check.evaluate((dialog) => {
    self.escaped = new Promise((done) => dialog.addEventListener("close", () => requestAnimationFrame(done)));
  });
  await page.keyboard.press("Escape");
  await page.evaluate("escaped");
  assert.ok(await check.isVisible());
  await button(page, "Keep playing").click();
  await check.waitFor({ state: "detached" });

  await operate("BlockPlayer", { player, key: "k", person: "ann", reason: "test", selfExclusion: true });
  await sees(page, "You have excluded yourself permanently. Any unfinished round is saved, and its win is yours.");
});

test("a refund by staff is shown as owed until it is paid", async (t) => {
  const { player, wallet } = demo.players[2];
  const before = await open(t, player, "ember-vault");
  await buy(before);
  await before.close();
  const refundMinor = 100_000 - bookedMinor(player);
  await operate("BlockPlayer", { player, key: "block", person: "ann", reason: "test" });
  await setFaults("win=refuse");
  const order = { wallet, session: `${wallet}-1`, round: `${wallet}-1`, resolution: "RESOLUTION_REFUND", reason: "t" };
  for (const approver of ["ann", "ben"]) {
    await operate("ResolveRound", { ...order, approver });
  }
  await operate("UnblockPlayer", { player, key: "unblock", person: "ann", reason: "test" });

  const page = await open(t, player, "ember-vault", "win=refuse");
  await expectScreen(page, player, `${unconfirmed("refund", refundMinor)} ${refusedText}`);
  await open(t, player);
  await expectScreen(page, player, "");
  assert.equal(bookedMinor(player), 100_000);
});

test("a jackpot that the casino books without responding is not called unpaid", async (t) => {
  const { player } = demo.players[2];
  const tiers = [{ name: "mini", ratePpm: 5000, seedMinor: 1, oddsMinor: 200 }]; // a stake of 2.00 always wins
  const pools = [{ id: "gold", currency: "EUR", games: ["harbor-lines"], tiers }];
  await operate("BrandService/SetBrand", { operator: "demo-seamless", jackpots: { pools }, reason: "test" });
  const page = await open(t, player, "harbor-lines", "win=book-and-hang");
  const stakedMinor = bookedMinor(player) - 200;
  await page.getByLabel("Stake").selectOption({ label: euros(200) });
  await playRound(page);
  await sees(page, "Including the mini jackpot");
  await sees(page, "payment not confirmed");
  await expectScreen(page, player, unconfirmed("win", bookedMinor(player) - stakedMinor));
  await setFaults("");
  await expectScreen(page, player, "");
});
