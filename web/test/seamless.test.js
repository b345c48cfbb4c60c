// A brand that keeps its players' balances: the play page while its wallet works and fails, and the console.
import assert from "node:assert/strict";
import { test } from "node:test";
import {
  audit,
  button,
  cells,
  consoleAs,
  fact,
  go,
  operate,
  origin,
  playRound,
  rows,
  search,
  sees,
  spin,
  startAutoplay,
  tab,
} from "./browser.js";

const { EDGEREEL_CASINO, EDGEREEL_NOVA_TOKEN, EDGEREEL_SCREENSHOTS } = process.env;
const asNova = (procedure, request) => operate(procedure, request, EDGEREEL_NOVA_TOKEN);
const casino = async (player, change = {}) =>
  (await fetch(`${EDGEREEL_CASINO}/control?${new URLSearchParams({ player, ...change })}`)).json();
const tabs = (page) => page.locator("header nav a").allInnerTexts();
const euros = (minor) => `€${(minor / 100).toFixed(2)}`;
const showsBalance = (page, minor, options) => page.locator(".balance").getByText(euros(minor)).waitFor(options);
const shoot = (page, name) => EDGEREEL_SCREENSHOTS && page.screenshot({ path: `${EDGEREEL_SCREENSHOTS}/${name}.png` });

async function launch(t, player, deposit, language = "en") {
  const { token: casinoToken } = await casino(player, { deposit, fault: "" });
  const links = { lobbyUrl: origin, cashierUrl: `${origin}/cashier` };
  const request = { player, casinoToken, language, currency: "EUR", game: "harbor-lines", mode: "real", ...links };
  const page = await tab(t, { reducedMotion: "reduce" });
  await page.goto((await asNova("LaunchService/Launch", request)).url);
  await page.locator(".spin").waitFor();
  return page;
}

/** Waits until the casino has acknowledged every win. */
async function delivered() {
  while ((await asNova("OutboxService/ListOutbox", {})).items.some(({ kind }) => kind === "win")) {
    await new Promise((resolve) => setTimeout(resolve, 100));
  }
}

test("a deposit at the casino appears, and a slow wallet is waited for", async (t) => {
  const page = await launch(t, "ann", 0);
  await spin(page);
  await sees(page, "Your balance is too low for this bet. This round costs €0.10, and you have €0.00.");
  await page.getByRole("link", { name: "Deposit" }).waitFor();
  await shoot(page, "seamless-poor");
  await casino("ann", { deposit: 5000 });
  await showsBalance(page, 5000);
  assert.equal(await page.locator(".trouble").innerText(), "");

  await playRound(page);
  await casino("ann", { fault: "slow" });
  await playRound(page);
  await playRound(page);
  assert.equal(await page.locator(".trouble").innerText(), "");
  await delivered();
  await showsBalance(page, (await casino("ann", { fault: "" })).balanceMinor);
});

test("a stale balance does not stop a bet, and the focus refreshes it", async (t) => {
  const page = await launch(t, "bob", 0);
  await casino("bob", { deposit: 1000 });
  await playRound(page);
  assert.equal(await page.locator(".trouble").innerText(), "");
  await delivered();
  const { balanceMinor } = await casino("bob", { deposit: 7000 });
  await page.evaluate(() => dispatchEvent(new Event("focus")));
  await showsBalance(page, balanceMinor, { timeout: 15_000 }); // before an idle page would read it

  // Clients probe nodes with a stale read, which must not wait for the leader and the casino.
  const { wallet } = (await asNova("OpenWallet", { player: "bob", currency: "EUR", homeRegion: "eu-west" })).wallet;
  const casinoToken = (await casino("bob")).token;
  const { token } = await asNova("IssuePlayerToken", { player: "bob", wallet, casinoToken, ttlSeconds: 600 });
  assert.ok((await operate("PlayerService/GetWallet", { wallet, stale: true }, token)).stale);
});

test("a broken wallet stops Autoplay, and an expired session leads to the lobby", async (t) => {
  const page = await launch(t, "cem", 5000);
  await playRound(page);
  await delivered();
  await casino("cem", { fault: "down" });
  await startAutoplay(page);
  await sees(page, "Your casino is not responding, so no round was played.");
  await button(page, "Autoplay").waitFor();
  await audit(page, "seamless-down");

  await casino("cem", { fault: "" });
  await playRound(page);
  assert.equal(await page.locator(".trouble").innerText(), "");
  await casino("cem", { expired: "" });
  await page.locator(".spin").click();
  await sees(page, "Your session at the casino has ended.");
  await page.getByRole("link", { name: "Back to the lobby" }).waitFor();
  await shoot(page, "seamless-expired");
});

test("every view says that a win hangs, is refused or was settled, and finds a cancelled bet", async (t) => {
  const game = await launch(t, "fay", 100_000);
  await delivered();
  await casino("fay", { fault: "hangs-on-wins" });
  const waiting = async () => (await asNova("OutboxService/ListOutbox", {})).items;
  let win;
  while (!win) {
    await playRound(game);
    win = (await waiting()).find(({ kind, amountMinor }) => kind === "win" && amountMinor > 0);
  }
  const [lee, linked] = [await consoleAs(t, "NOVA"), await tab(t)];
  await linked.goto((await asNova("RoundLinkService/LinkRound", { round: win.round })).url);
  await search(lee, win.transactionId.toUpperCase());
  const allSay = async (text) => {
    await lee.locator(".facts").getByText(text).waitFor();
    await linked.reload();
    assert.equal(await fact(linked, "Payment"), text);
    await button(game, "History").click();
    await rows(game, "Your rounds").first().getByText(text).waitFor();
    await button(game, `Show round ${win.round.split("-")[1]}`).click();
    assert.equal(await fact(game, "Payment"), text);
    await button(game, "Close").click();
  };
  await allSay("payment not confirmed");
  await go(lee, "Open the wallet");
  await sees(lee, "The casino may have booked a win without responding");
  await search(lee, win.transactionId);
  await casino("fay", { fault: "refuses-wins" });
  await allSay("refused by the casino");
  await sees(lee, "it has refused it with PAM_ERR_ACC_NOT_FOUND");
  await sees(lee, "Player fay");
  await audit(lee, "seamless-refused");

  await go(lee, "Open the wallet");
  const owed = `${(win.amountMinor / 100).toFixed(2)} EUR`;
  await sees(lee, "The player cannot play.");
  await sees(lee, `The casino has refused a win of ${owed}.`);
  await sees(lee, `The casino owes the player ${owed} of wins.`);
  await audit(lee, "seamless-owed-win");
  for (const [reason, result] of [
    ["Paid by hand", "is no longer sent, and now needs a second approver"],
    ["Another reason", /You had already given this approval.* lee has approved "remove" at .* UTC: "Paid by hand"/],
  ]) {
    await button(lee, "Settle").click();
    await lee.getByLabel("Reason").fill(reason);
    await button(lee, "Review").click();
    await button(lee, "Confirm").click();
    await sees(lee, result);
  }
  await sees(lee, "until a second approver agrees");
  await shoot(lee, "seamless-approved");
  await go(lee, `Win of round ${win.round.split("-")[1]}`);
  await sees(lee, /It is no longer sent, because staff have begun to settle it. lee approved that at .*Paid by hand/);
  await shoot(lee, "seamless-approved-round");
  const order = { wallet: win.wallet, transactionId: win.transactionId, settlement: "remove", reason: "Agreed" };
  await operate("OutboxService/SettleOutboxItem", order, process.env.EDGEREEL_CASHIER_TOKEN);
  await allSay("settled by staff");
  await sees(lee, /lee approved that at .*Paid by hand.* kim approved that/);
  await go(lee, "Open the wallet");
  await rows(lee, "Ledger entries").first().getByText("settled").waitFor();
  await rows(lee, "Rounds").first().getByText("win settled").waitFor();
  await lee.route("**/GetStatement", (route) => route.abort());
  await rows(lee, "Rounds").first().getByText("closed; open it to see the payment").waitFor();
  await lee.unrouteAll();

  const { balanceMinor } = await casino("fay", { fault: "books-and-hangs" });
  await spin(game);
  await sees(game, "Your casino is not responding, so no round was played.");
  const { casinoRound, kind } = (await waiting()).find(({ wallet }) => wallet === win.wallet);
  assert.equal(kind, "cancel");
  await sees(lee, "The casino owes the player 0.10 EUR of cancelled bets");
  await audit(lee, "seamless-owed-stake");
  await go(lee, "Stake of a cancelled bet");
  await sees(lee, "The ledger has cancelled the bet.");
  await search(lee, casinoRound.replace(/^(.{8})(.{4})(.{4})(.{4})/, "$1-$2-$3-$4-"));
  await sees(lee, /The bet was not played.* A cancellation refunds it\. The casino has not acknowledged it/);
  await casino("fay", { fault: "" });
  await sees(lee, /A cancellation refunds it\. The casino has acknowledged it/);
  await sees(lee, "The bet of 0.10 EUR was made at");
  await sees(lee, "owes them no win or refund");
  await sees(lee, "Player fay");
  assert.equal((await casino("fay")).balanceMinor, balanceMinor);
  await audit(lee, "seamless-cancelled");
  const carla = await consoleAs(t, "DEMO");
  await search(carla, `${casinoRound}-cancel`);
  await sees(carla, "Nothing that this token may see");
  await game.close();
});

test("the console shows refused wins, and two approvers settle one", async (t) => {
  const games = [await launch(t, "dewi", 5000, "id"), await launch(t, "eva", 5000)];
  await delivered();
  await casino("dewi", { fault: "refuses-wins" });
  for (const game of games) {
    await spin(game);
    while (await game.locator("select").first().isDisabled()) await spin(game);
    await game.close();
  }
  const lee = await consoleAs(t, "NOVA");
  await go(lee, "Outbox");
  await lee.getByLabel("Status").selectOption("refused");
  await rows(lee, "Outbox items").getByText("PAM_ERR_ACC_NOT_FOUND").nth(1).waitFor();
  const [[id, status, amount, age]] = await cells(lee, "Outbox items");
  assert.match(`${id} ${status} ${amount} ${age}`, /-win refused \d+\.\d\d EUR \d+ (s|min)$/);

  const kim = await consoleAs(t, "CASHIER");
  for (const [page, result] of [
    [lee, "now needs a second approver"],
    [kim, "is settled"],
  ]) {
    if (page === kim) await sees(kim, /lee has approved "remove" at .* UTC: "Credited by hand <7>"/);
    await button(page, `Settle ${id}`).click();
    await page.getByLabel("Reason").fill("Credited by hand <7>");
    await button(page, "Review").click();
    await sees(
      page,
      page === lee ? "The first approval stops it from being sent." : "Confirm only if the casino has put",
    );
    if (page === lee) await audit(page, "seamless-outbox");
    await button(page, "Confirm").click();
    await sees(page, result);
  }
  assert.deepEqual(await tabs(kim), ["Outbox"]);
  await button(lee, `Settle ${id}`).waitFor({ state: "detached" });

  await go(lee, "Reports");
  await go(lee, "Liability");
  await rows(lee, "Not acknowledged by casinos").getByText("refused").waitFor();
  await shoot(lee, "seamless-liability");
  await go(lee, "Reconciliation");
  await lee.getByRole("columnheader", { name: "From casino" }).waitFor();
  const [today] = await cells(lee, "Reconciliation");
  assert.deepEqual([today[4], today[9], today[10], today[12]], ["0.00", "0.00", today[7].slice(1), "0.00"]);
  await shoot(lee, "seamless-reconciliation");

  await go(lee, "Support");
  await search(lee, "ann");
  await sees(lee, "The casino keeps this player's balance");
  await sees(lee, "The casino was not asked.");
  await rows(lee, "Rounds").getByText("at the casino").first().waitFor();
  const casinoRound = (await cells(lee, "Ledger entries")).find((entry) => entry[1] === "play")[8];
  assert.ok(casinoRound);
  await audit(lee, "seamless-wallet");
  await rows(lee, "Rounds").first().getByRole("link").click();
  await lee.locator(".facts").getByText(casinoRound).waitFor();
  for (const id of [casinoRound, `${casinoRound}-win`]) {
    await search(lee, `${"5f".repeat(16)}-bet`);
    await sees(lee, "search for the player");
    await search(lee, id);
    await lee.locator(".facts").getByText(casinoRound).waitFor();
  }

  const carla = await consoleAs(t, "DEMO");
  await carla.waitForLoadState("networkidle");
  assert.deepEqual(await tabs(carla), ["Support", "Money"]);
});
