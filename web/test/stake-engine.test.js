// Plays a front end that speaks only Stake Engine's protocol. cmd/edgereel/e2e/stake_engine_test.go releases it.
import assert from "node:assert/strict";
import { test } from "node:test";
import { audit, button, dev, nodes, operate, origin, reloadFrame, sees, serve, startBrowser, tab } from "./browser.js";
import { certainPool } from "./pool.js";

const [home] = nodes;
const base = { mode: "BASE", amount: 100_000 };
const bonus = { mode: "3_SCATTERS", amount: 4.1 * 1e6 };
const bonusCost = 41e6;
const bonusEvents = [5000, 10_000, 5000, 1].map((n, index) => ({ index, type: "reveal", board: "é".repeat(n) }));

const started = async (page) => (await page.waitForFunction("self.started")).jsonValue();
const open = (page, url) => page.goto(url).then(() => started(page));
const reload = (page) => page.reload().then(() => started(page));
const call = (page, path, fields = {}) => page.evaluate((args) => self.call(...args), [path, fields]);
const play = (page, bet) => call(page, "/wallet/play", bet);
const endRound = async (page) => (await call(page, "/wallet/end-round")).balance.amount;
/** Places a bet without waiting for the reply, which becomes self.played. */
const beginPlay = (page, bet) => page.evaluate(`void (self.played = call("/wallet/play", ${JSON.stringify(bet)}))`);
const withoutStreams = (page) => page.addInitScript("delete self.WebTransport");

async function newPlayer(amountMinor = 10_000, currency = "EUR") {
  const player = crypto.randomUUID();
  const { wallet } = (await operate("OpenWallet", { player, currency, homeRegion: home.region })).wallet;
  const deposit = (amountMinor) =>
    operate("Deposit", { wallet, transactionId: crypto.randomUUID(), amountMinor, currency });
  if (amountMinor) await deposit(amountMinor);
  const read = async () => (await operate("GetWallet", { wallet })).wallet;
  return {
    wallet,
    deposit,
    launch: async (game, more) =>
      (await operate("LaunchService/Launch", { player, currency, game, mode: "real", lobbyUrl: origin, ...more })).url,
    rounds: async () => Number((await read()).sessions[0].rounds ?? 0),
    /** The ledger's balance and carry in millionths. */
    async micros() {
      const { balanceMinor = 0, carryFraction = 0 } = await read();
      return balanceMinor * 10_000 + Number(BigInt(carryFraction) / 879_955_876_800n);
    },
  };
}

for (const game of ["held", "unheld"]) {
  test(`${game}: the page's balance follows its bets, and a bonus resumes at its bookmark`, async (t) => {
    const [page, player] = [await tab(t), await newPlayer()];
    const first = await open(page, await player.launch(game, { language: "pt-BR" }));
    assert.deepEqual([first.balance, first.round], [{ amount: 100e6, currency: "EUR" }, null]);
    const { lang, currency, device, demo, social } = await page.evaluate("query");
    assert.deepEqual([lang, currency, device, demo, social], ["pt", "EUR", "desktop", "false", "false"]);

    let expected = 100e6;
    for (const seen = new Set(); seen.size < 2;) {
      const { balance, round } = await play(page, base);
      assert.equal(balance.amount, expected - base.amount);
      assert.deepEqual([round.payout, round.payoutMultiplier], round.active ? [191_000, 1.91] : [0, 0]);
      expected += round.payout - base.amount;
      if (round.active) assert.equal(await endRound(page), expected);
      seen.add(round.active);
    }
    assert.equal(await player.micros(), expected);

    const { round, balance } = await play(page, bonus);
    assert.deepEqual([round.state, round.amount, balance.amount], [bonusEvents, 4_100_000, expected - bonusCost]);
    assert.ok(Number.isSafeInteger(round.betID));
    assert.deepEqual(await call(page, "/bet/event", { event: "2" }), { status: 200, event: "2" });
    const resumed = await reload(page);
    assert.deepEqual([resumed.round, resumed.balance], [{ ...round, event: "2" }, balance]);
    await player.deposit(100);
    assert.equal((await page.evaluate('callWithXHR("/wallet/balance")')).balance.amount, balance.amount + 1e6);
    expected = balance.amount + 1e6 + round.payout;
    assert.deepEqual([await endRound(page), await endRound(page), await player.micros()], Array(3).fill(expected));
    assert.equal((await reload(page)).round, null);

    const refused = await page.evaluate('callWithXHR("/wallet/play", { mode: "3_scatters", amount: 20e6 })');
    assert.deepEqual([refused.status, refused.error], [400, "ERR_IPB"]);
    for (const wrong of [{ mode: "other" }, { amount: 105_000 }, { currency: "USD" }]) {
      assert.equal((await play(page, { ...base, ...wrong })).error, "ERR_VAL");
    }
    assert.equal((await call(page, `/bet/replay/${game}/1/base/1`)).error, "ERR_VAL");
    assert.equal(await player.micros(), expected);
  });
}

test("a half-loaded bonus continues on another device, and pays once", async (t) => {
  const [first, second, player] = [await tab(t), await tab(t), await newPlayer()];
  await withoutStreams(first);
  await open(first, await player.launch("held"));
  await open(second, await player.launch("held"));
  const isThirdStep = (request) => request.postData()?.includes('"step":"3"');
  await first.route("**/Play", (route) => (isThirdStep(route.request()) ? route.abort() : route.continue()));
  await Promise.all([first.waitForRequest(isThirdStep), beginPlay(first, bonus)]);
  assert.equal((await play(first, bonus)).code, "step_pending");

  await beginPlay(second, base);
  await button(second, "Continue").click();
  await second.waitForFunction("self.started?.round");
  const { round } = await started(second);
  assert.deepEqual([round.state, round.mode, round.event], [bonusEvents, "3_scatters", null]);
  await first.unroute("**/Play");
  assert.deepEqual((await first.evaluate("played")).round, { ...round, mode: bonus.mode });
  const expected = 100e6 - bonusCost + round.payout;
  assert.equal(await endRound(second), expected);
  await play(second, bonus); // the first device must not collect this one
  assert.deepEqual([await endRound(first), await player.micros()], Array(2).fill(expected - bonusCost));
});

test("a round that cannot be looked up still pays", async (t) => {
  const [page, player] = [await tab(t), await newPlayer()];
  await withoutStreams(page);
  await open(page, await player.launch("held"));
  const { round } = await play(page, bonus);
  await page.route("**/LookUpStep", (route) =>
    route.continue({ postData: { ...route.request().postDataJSON(), step: "999" } }),
  );
  await page.reload();
  await sees(page, `It won €${round.payout / 1e6}.`);
  await button(page, "Continue").click();
  const { balance } = await started(page);
  assert.deepEqual([balance.amount, await player.micros()], Array(2).fill(100e6 - bonusCost + round.payout));
});

test("free rounds need no money, and no paid round follows them unasked", async (t) => {
  const [page, player] = [await tab(t), await newPlayer(0)];
  const grant = { wallet: player.wallet, grantId: "g", games: ["held"], rounds: 2, stakeMinor: 30, currency: "EUR" };
  await operate("PromotionService/GrantFreeRounds", { ...grant, expiresAtMs: Date.now() + 3_600_000 });
  await page.goto(await player.launch("held"));
  await sees(page.getByRole("dialog", { name: "You have 2 free rounds" }), "the stake of €0.30");
  await button(page, "Play now").click();
  const { config, balance } = await started(page);
  const free = { ...base, amount: 300_000 };
  assert.deepEqual([config.betLevels, balance.amount], [[free.amount], free.amount]);
  await sees(page, "2 free rounds left · Cash balance €0.00");
  await player.deposit(100);
  assert.equal((await play(page, base)).error, "ERR_VAL");
  const won = (await play(page, free)).round.payout + (await play(page, free)).round.payout;
  await beginPlay(page, free);
  await sees(page, "Your free rounds are over");
  await button(page, "Continue").click();
  await page.waitForFunction("self.started?.config.betLevels.length > 1");
  assert.deepEqual([await player.rounds(), await player.micros()], [2, 1e6 + won]);
});

test("the game's autoplay does not resume when Back restores the page", async (t) => {
  const browser = await startBrowser({ ignoreDefaultArgs: ["--disable-back-forward-cache"] });
  t.after(() => browser.close());
  const [page, player] = [await browser.newPage(), await newPlayer()];
  page.setDefaultTimeout(60_000);
  await withoutStreams(page);
  await page.addInitScript(`if (sessionStorage.restored) console.log("outcome: reloaded")`);
  await open(page, await player.launch("held"));
  const elsewhere = await serve(t, "<script>onload = () => setTimeout(() => history.back())</script>");
  const outcome = page.waitForEvent("console", (line) => line.text().startsWith("outcome"));
  await page.evaluate(
    ([url, bet]) => {
      addEventListener("pageshow", () => {
        sessionStorage.restored = true;
        setTimeout(() => self.call("/wallet/play", bet).then(() => console.log("outcome: played")));
      });
      location.assign(url);
    },
    [elsewhere, base],
  );
  assert.deepEqual([(await outcome).text(), await player.rounds()], ["outcome: reloaded", 0]);
});

test("a demo resumes in a frame that is denied storage, and a second launch replaces it", async (t) => {
  const [page, player] = [await tab(t), await newPlayer()];
  await page.addInitScript(`for (const name of ["localStorage", "sessionStorage"])
    Object.defineProperty(self, name, { get() { throw new DOMException("denied", "SecurityError"); } });`);
  const url = await player.launch("held", { mode: "demo" });
  await page.goto(await serve(t, `<iframe src="${url}"></iframe>`));
  const [, frame] = page.frames();
  await started(frame);
  await sees(frame, "Demo: play money");
  assert.equal(await frame.evaluate("query.demo"), "true");
  const { round } = await play(frame, bonus);
  await call(frame, "/bet/event", { event: "1" });
  await reloadFrame(frame);
  assert.deepEqual((await started(frame)).round, { ...round, event: "1" });
  await page
    .locator("iframe")
    .evaluate((element, src) => element.setAttribute("src", src), await player.launch("held"));
  await frame.waitForFunction("self.started?.balance.amount === 100e6");

  await page.goto(`${url.split("#")[0]}?replay=true`);
  await sees(page, "Open this game from your casino's lobby.");
});

test("a reality check holds the next bet, and the token is renewed", async (t) => {
  const set = (settings) => operate("BrandService/SetBrand", { reason: "a test", ...settings });
  await set({ profileName: "GB", realityCheckIntervalMs: 600_000 });
  t.after(() => set({ profileName: "none", realityCheckIntervalMs: 0 }));
  const [page, player] = [await tab(t), await newPlayer(1000, "GBP")];
  await page.clock.install();
  const { jurisdiction: rules, maxBet } = (await open(page, await player.launch("held"))).config;
  assert.deepEqual([rules.disabledAutoplay, rules.disabledBuyFeature, rules.minimumRoundDuration], [true, true, 2500]);
  assert.equal(maxBet, 2e6);
  await page.keyboard.press("Space");
  const { round } = await play(page, { ...base, amount: 1e6 });
  await Promise.all([page.waitForResponse("**/Renew"), endRound(page).then(() => page.clock.fastForward("20:00"))]);
  await page.keyboard.press("Space");
  await beginPlay(page, base);
  await sees(page, `In that time you have ${round.active ? "won £0.91" : "lost £1.00"}.`);
  await sees(page, `Net position ${round.active ? "£0.91" : "-£1.00"}`);
  for (const key of ["Space", "Enter", "Escape"]) await page.keyboard.press(key);
  await button(page, "Keep playing").waitFor();
  await audit(page, "stake-engine-reality-check");
  assert.equal(await player.rounds(), 1);
  await button(page, "Keep playing").click();
  assert.deepEqual([(await page.evaluate("played")).status, await player.rounds()], [200, 2]);
});

test("a jackpot is shown and paid on top of the book", async (t) => {
  await certainPool(t, ["held", "unheld"]);
  for (const game of ["held", "unheld"]) {
    const [page, player] = [await tab(t), await newPlayer()];
    await open(page, await player.launch(game));
    await button(page, /^grand jackpot €0.01/).click();
    await sees(page.getByRole("dialog"), /grand/i);
    await button(page, "Close").click();
    const { round, balance } = await play(page, bonus);
    assert.equal(balance.amount, 100e6 - bonusCost);
    const ended = endRound(page);
    await sees(page, "You have won the grand jackpot of €0.02");
    await button(page, "Continue").click();
    assert.deepEqual([await ended, await player.micros()], Array(2).fill(balance.amount + round.payout + 20_000));
  }
});

test("a preview plays, and replays a book", async (t) => {
  const page = await tab(t);
  const { balance } = await open(page, process.env.EDGEREEL_PREVIEW);
  const { round } = await play(page, bonus);
  assert.equal(await endRound(page), balance.amount - bonusCost + round.payout);
  const replay = process.env.EDGEREEL_REPLAY.replace("mode=base&event=1", "mode=3_SCATTERS&event=2");
  const book = { status: 200, payoutMultiplier: 11.63, costMultiplier: 10, state: bonusEvents };
  assert.deepEqual(await open(page, replay), book);
  assert.equal((await play(page, base)).status, 404);
});

test("a bonus survives a lost response, a reload and the loss of its region", async (t) => {
  const [page, player] = [await tab(t), await newPlayer()];
  await withoutStreams(page);
  await open(page, await player.launch("held"));
  t.after(() => dev(`start/${home.name}`));
  let killed;
  await page.route("**/Play", async (route) => {
    if (killed) return killed.then(() => route.continue());
    killed = route.fetch().then(() => dev(`kill/${home.name}`));
    await killed.then(() => route.abort());
  });
  const { round, balance } = await play(page, bonus);
  assert.ok(killed);
  assert.deepEqual([round.state, balance.amount], [bonusEvents, 100e6 - bonusCost]);
  await call(page, "/bet/event", { event: "3" });
  assert.deepEqual((await reload(page)).round, { ...round, event: "3" });
  assert.equal(await player.micros(), balance.amount, "the win is not held");
  assert.deepEqual([await endRound(page), await player.micros()], Array(2).fill(balance.amount + round.payout));
  assert.equal(await player.rounds(), 1);
});
