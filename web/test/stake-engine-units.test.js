import assert from "node:assert/strict";
import { test } from "node:test";
import { load } from "./load.js";

const { configOf, errorReply, fromMode, toLang, toMicros, toMode, toPayout, toStakeMinor } =
  await load("stake-engine/protocol");
const { eventsOf } = await load("stake-engine/books");
const { numberFormatFor } = await load("stake-engine/currency");
const [yen, euro, bitcoin] = [0, 2, 8].map((exponent) => ({ exponent }));
const minor = 8_799_558_768_000_000n;

test("a stake survives floating point, and is never changed to another stake", () => {
  for (let cents = 1; cents <= 100_000; cents++) assert.equal(toStakeMinor((cents / 100) * 1e6, euro), BigInt(cents));
  assert.deepEqual([toStakeMinor(5e6, yen), toStakeMinor(3, bitcoin)], [5n, 300n]);
  for (const amount of [0, -10_000, 15_000, 10_001, 1e300, null, undefined, "10000", [10_000]]) {
    assert.throws(() => toStakeMinor(amount, euro), /whole, positive/);
  }
});

test("a balance includes the carry, rounded down", () => {
  const amounts = [yen, euro, bitcoin].map((currency) => toMicros(199n * minor + (2n * minor) / 3n, currency));
  assert.deepEqual(amounts, [199_666_666, 1_996_666, 1.99]);
});

test("eight decimals survive the way to a page and back", () => {
  for (let stake = 1n; stake <= 10n ** 13n; stake += stake / 100n + 1n) {
    assert.equal(toStakeMinor((toMicros(stake * minor, bitcoin) / 1e6) * 1e6, bitcoin), stake);
  }
  assert.deepEqual([toPayout(0.2, 135, bitcoin), toPayout(10_000, 135, euro)], [0.27, 13_500]);
});

test("a page can format any currency of a wallet", () => {
  for (const [currency, exponent, want] of [
    ["USDT", 8, "USDT 1.00000123"],
    ["BTC", 8, "BTC 1.00000123"],
    ["SC", 2, "SC 1.00"],
    ["EUR", 2, "€1.00"],
  ]) {
    const Format = numberFormatFor({ currency, exponent });
    const format = new Format("en", {
      style: "currency",
      currency,
      minimumFractionDigits: 2,
      maximumFractionDigits: 2,
    });
    const parts = format.formatToParts(1.00000123).map((part) => part.value);
    for (const text of [format.format(1.00000123), parts.join("")]) assert.equal(text.replace(/\s/, " "), want);
    assert.equal(Format("en").format(1.00000123), "1");
  }
});

test("a mode is found by its exact name first", () => {
  const names = { base: "base", "base-2": "Base", "bonus-buy": "bonus-buy", "mode-3-scatters": "3_scatters" };
  const settings = { modes: Object.entries(names).map(([name, original]) => ({ name, original })) };
  const found = ["BASE", "Base", "BONUS_buy", "3_SCATTERS"].map((sent) => toMode(sent, settings));
  assert.deepEqual(found, Object.keys(names));
  assert.throws(() => toMode("constructor", settings), /no mode/);
  assert.equal(fromMode("mode-3-scatters", settings), "3_scatters");
  assert.equal(fromMode("mode-3-scatters", { ...settings, webSDK: true }), "3_SCATTERS");
});

test("bet levels come from the catalogue, or else from the allowed range", () => {
  const game = { unitStake: 100n, stakeMultipleMinor: 1n, modes: [{ name: "base", costX100: 100 }] };
  const rules = { betLevelsMinor: [], modes: ["base"], minStakeMinor: 1n, maxStakeMinor: 200n };
  const bets = (c) => [c.betLevels, c.minBet, c.maxBet, c.defaultBetLevel, c.stepBet];
  assert.deepEqual(bets(configOf(game, rules, euro)), [[1e5, 2e5, 5e5, 1e6, 2e6], 1e5, 2e6, 1e5, 1e4]);
  assert.deepEqual(bets(configOf(game, rules, bitcoin)), [[1, 2], 1, 2, 1, 1]);
  const listed = { ...rules, betLevelsMinor: [20n, 40n], defaultBetMinor: 40n };
  assert.deepEqual(configOf(game, listed, bitcoin).betLevels, [0.2, 0.4]);
  assert.deepEqual(bets(configOf(game, listed, yen)), [[20e6, 40e6], 20e6, 40e6, 40e6, 1e6]);
  assert.deepEqual(bets(configOf(game, listed, euro, 30n)), [[3e5], 3e5, 3e5, 3e5, 1e4]);
});

test("errors have Stake Engine's codes, and an unknown outcome is not a rejection", () => {
  for (const [effect, code, error, status] of [
    ["not_applied", "insufficient_funds", "ERR_IPB", 400],
    ["not_applied", "loss_limit", "ERR_GLE", 400],
    ["not_applied", "stake_limit", "ERR_VAL", 400],
    ["not_applied", "token_expired", "ERR_ATE", 400],
    ["not_applied", "unknown_wallet", "ERR_IS", 400],
    ["not_applied", "game_disabled", "ERR_MAINTENANCE", 500],
    ["not_applied", "casino_unavailable", "ERR_MAINTENANCE", 500],
    ["not_applied", "casino_refused", "ERR_VAL", 400],
    ["not_applied", "casino_session_expired", "ERR_IS", 400],
    ["not_applied_retryable", "no_leader", "ERR_GEN", 500],
    ["unknown", "insufficient_funds", "ERR_GEN", 500],
  ]) {
    const body = { error, message: "for players", effect, code, detail: "for developers" };
    assert.deepEqual(errorReply({ effect, code, message: body.detail }, body.message), { status, body });
  }
});

test("a game gets only the languages that Stake Engine has", () => {
  assert.deepEqual(["pt-BR", "ZH-Hant", "fi", "sv", "br", ""].map(toLang), ["pt", "zh", "fi", "en", "en", "en"]);
});

test("parts and fragments join in order", () => {
  const parts = [[1], "[2,", "3]", [], '{"a"', ":4}", [[5], 6]].map((part) =>
    typeof part === "string" ? { fragment: part, events: [] } : { events: part },
  );
  assert.deepEqual(eventsOf(parts), [1, [2, 3], { a: 4 }, [5], 6]);
});

test("a round states what its mode costs", async (t) => {
  t.mock.timers.enable({ apis: ["setTimeout"] });
  const { Adapter } = await load("stake-engine/adapter");
  const modes = [
    { name: "base", original: "base", costX100: 100 },
    { name: "ante-bet", original: "ante_bet", costX100: 125 },
  ];
  const wallet = { ...euro, balanceMinor: 0n, carryFraction: 0n, sessions: [] };
  const presentation = Buffer.from('{"part":1,"payoutMultiplier":190,"events":[]}');
  const launched = {
    wallet,
    game: { unitStake: 100n, stakeMultipleMinor: 1n, modes },
    player: { wallet: async () => ({ effect: "applied", value: wallet }) },
    session: {
      openRound: { round: "r-1", mode: "ante-bet", stakeMinor: 100n },
      last: { round: "r-1", roundOpen: true, presentation },
    },
  };
  const adapter = new Adapter(launched, { modes, webSDK: true }, {}, { load() {}, save() {} });
  const { round } = (await adapter.respond("/wallet/authenticate", "")).body;
  assert.deepEqual([round.mode, round.payoutMultiplier, round.costMultiplier], ["ANTE_BET", 1.9, 1.25]);
});

test("a game starts at the player's last stake instead of the brand's default", async () => {
  const { Adapter } = await load("stake-engine/adapter");
  const modes = [{ name: "base", original: "base", costX100: 100 }];
  const wallet = { ...euro, balanceMinor: 900n, carryFraction: 0n, sessions: [] };
  const rules = { modes: ["base"], betLevelsMinor: [10n, 20n, 100n], defaultBetMinor: 100n };
  const launched = {
    wallet,
    game: { unitStake: 100n, stakeMultipleMinor: 1n, modes },
    player: { wallet: async () => ({ effect: "applied", value: wallet }) },
    session: { rules, freeRounds: [], recentRounds: [{ round: "w-1", stakeMinor: 20n }] },
  };
  const adapter = new Adapter(launched, { modes, webSDK: true }, {}, { load() {}, save() {} });
  const { config, round } = (await adapter.respond("/wallet/authenticate", "")).body;
  assert.deepEqual([config.defaultBetLevel, round.amount], [200_000, 200_000]);
});

test("free rounds show their expiry beforehand and their total afterwards", async () => {
  const { Adapter } = await load("stake-engine/adapter");
  const modes = [{ name: "base", original: "base", costX100: 100 }];
  const wallet = { ...euro, balanceMinor: 900n, carryFraction: 0n, sessions: [] };
  const expiresAtMs = BigInt(Date.UTC(2031, 5, 15));
  const grant = { grantId: "g", stakeMinor: 30n, roundsLeft: 2, wonMinor: 0n, expiresAtMs };
  const launched = {
    wallet,
    money: (amount) => `${amount.fractions ? amount.fractions / minor : amount} cents`,
    followRelease() {},
    game: { unitStake: 100n, stakeMultipleMinor: 1n, modes },
    player: { wallet: async () => ({ effect: "applied", value: wallet }) },
    session: { freeRounds: [grant], grant: () => grant },
  };
  const texts = [];
  const screen = {
    async ask(_, text) {
      texts.push(text);
      return 0;
    },
    reload: () => Promise.reject(new Error("reloaded")),
  };
  const adapter = new Adapter(launched, { modes }, screen, { load() {}, save() {} });
  await adapter.respond("/wallet/authenticate", "");
  Object.assign(grant, { roundsLeft: 0, wonMinor: 45n });
  await adapter.respond("/wallet/play", JSON.stringify({ mode: "base", amount: 300_000 }));
  assert.match(texts.join("\n"), /stake of 30 cents.*expire on June 1\d, 2031.*\n.*won 45 cents in total/);
});

test("a deposit at the casino reloads a game only if its balance is too low to play", async (t) => {
  t.mock.timers.enable({ apis: ["setTimeout"] });
  const { Adapter } = await load("stake-engine/adapter");
  const modes = [{ name: "base", original: "base", costX100: 100 }];
  for (const [balanceMinor, want] of [
    [5n, ["Your balance is now 905 cents.", "reload"]],
    [100n, []],
  ]) {
    const wallet = { ...euro, seamless: true, walletSeq: 1n, balanceMinor, carryFraction: 0n, sessions: [] };
    const launched = {
      wallet,
      money: (amount) => `${amount} cents`,
      game: { unitStake: 100n, stakeMultipleMinor: 1n, modes },
      player: { wallet: async () => ({ effect: "applied", value: { ...wallet } }) },
      session: { freeRounds: [], realityCheck: {} },
    };
    const shown = [];
    const screen = { ask: async (_, text) => shown.push(text), reload: async () => shown.push("reload") };
    const adapter = new Adapter(launched, { modes }, screen, { load() {}, save() {} });
    adapter.followBalance();
    await adapter.respond("/wallet/authenticate", "");
    wallet.balanceMinor += 900n;
    t.mock.timers.tick(24_000); // The interval of 20 s varies by up to a fifth.
    await new Promise(setImmediate);
    assert.deepEqual([shown, adapter.status], [want, [`Balance at your casino ${wallet.balanceMinor} cents`]]);
    const { balance } = (await adapter.respond("/wallet/balance", "")).body;
    assert.deepEqual([balance.amount, adapter.status], [Number(wallet.balanceMinor) * 10_000, []]);
  }
});

const settled = () => new Promise(setImmediate);

/** Starts an adapter on a wallet of 1,000 cents. Each bet of 100 takes the next result: a win in cents or a failure. */
async function startAdapter(t, results, { webSDK = true, presentation = {}, answers = [], seamless } = {}) {
  t.mock.timers.enable({ apis: ["setTimeout"] });
  const { Adapter } = await load("stake-engine/adapter");
  const modes = [{ name: "base", original: "base", costX100: 100 }];
  const wallet = { ...euro, balanceMinor: 1000n, carryFraction: 0n, walletSeq: 1n, sessions: [], seamless, owed: [] };
  const pay = (changeMinor) => {
    wallet.balanceMinor += changeMinor;
    return { ...wallet, walletSeq: ++wallet.walletSeq };
  };
  const session = {
    freeRounds: [],
    waitMS: 0,
    rules: { presentation, modes: ["base"], betLevelsMinor: [100n] },
    realityCheck: { netMinor: 0n, elapsedMS: 0 },
    refresh() {},
    async play() {
      const win = results.shift();
      if (win.code) return win;
      session.realityCheck.netMinor += win - 100n;
      const { balanceMinor, walletSeq } = pay(win - 100n);
      const part = Buffer.from(`{"part":1,"payoutMultiplier":${win},"events":[]}`);
      const won = { roundWinMinor: win, roundWinFraction: 0n, balanceMinor, carryFraction: 0n };
      session.last = { round: `r-${walletSeq}`, ...won, position: { walletSeq }, presentation: part };
      return { effect: "applied", value: session.last };
    },
  };
  let change;
  const player = {
    wallet: async () => ({ effect: "applied", value: { ...wallet } }),
    async *changes() {
      for (;;) yield { effect: "applied", value: await new Promise((resolve) => (change = resolve)) };
    },
  };
  const [shown, heard, texts] = [[], [], []];
  const screen = {
    ask: async (title, text) => texts.push(text) && shown.push(title) && (answers.shift() ?? 0),
    reload: () => new Promise(() => shown.push("reload")),
  };
  const lobby = {
    urls: {},
    played() {},
    shown: () => heard.push("ended"),
    balance: (amount) => heard.findLast((told) => told !== "ended") === amount || heard.push(amount),
  };
  const game = { unitStake: 100n, stakeMultipleMinor: 1n, modes };
  const launched = { wallet: { ...wallet }, money: String, followRelease() {}, game, player, session };
  const adapter = new Adapter(launched, { modes, webSDK }, screen, { load() {}, save() {} }, lobby);
  adapter.followBalance();
  await adapter.respond("/wallet/authenticate", "");
  const play = () => adapter.respond("/wallet/play", '{"mode":"base","amount":1000000}');
  return { adapter, play, shown, heard, texts, wallet, deposit: (amountMinor) => change(pay(amountMinor)) };
}

test("a result stays hidden until the game has had time to show it, or bets again", async (t) => {
  const presentation = { showNetPosition: true };
  const { adapter, play, heard } = await startAdapter(t, [300n, 0n, 0n], { presentation });
  await play();
  await adapter.respond("/wallet/end-round", "");
  t.mock.timers.tick(4000);
  await adapter.respond("/bet/event", "");
  t.mock.timers.tick(4999);
  assert.deepEqual([heard.splice(0, 1), [...heard], adapter.status], [[1000n], [900n], ["Net position -100"]]);
  t.mock.timers.tick(1);
  assert.deepEqual([heard, adapter.status], [[900n, "ended", 1200n], ["Net position 200"]]);
  await play();
  assert.deepEqual(heard.slice(3), [1100n]);
  await play();
  assert.deepEqual(heard.slice(3), [1100n, "ended", 1000n]);
});

test("a deposit during the last affordable spin is offered after it", async (t) => {
  const { play, shown, deposit } = await startAdapter(t, Array(10).fill(0n));
  for (let i = 0; i < 10; i++) await play();
  deposit(500n);
  await settled();
  assert.deepEqual(shown, []);
  t.mock.timers.tick(5000);
  await settled();
  assert.deepEqual(shown, ["Your balance has changed", "reload"]);
});

test("a win that the casino has not paid is shown as owed, and explains the refused bet", async (t) => {
  const refusal = { effect: "not_applied", code: "casino_unavailable", owed: true };
  const options = { seamless: true, webSDK: false };
  const { adapter, play, heard, texts, wallet } = await startAdapter(t, [300n, refusal], options);
  await play();
  await adapter.respond("/wallet/end-round", "");
  Object.assign(wallet, { balanceMinor: 900n, owed: [{ kind: "win", round: "r-2", amountMinor: 300n }] });
  t.mock.timers.tick(9000);
  await settled();
  const owed = "Your casino has yet to confirm paying your win of 300.";
  assert.deepEqual([adapter.status, heard.at(-1)], [["Balance at your casino 900", owed], 900n]);
  await play();
  const noBet = "No bet was placed, because your casino must first confirm a payment.";
  assert.ok(texts[0].startsWith(`${owed} ${noBet}`), texts[0]);
  Object.assign(wallet, { balanceMinor: 1200n, owed: [] });
  t.mock.timers.tick(4000);
  await settled();
  assert.deepEqual([adapter.status, heard.at(-1)], [[], 1200n]);
});

test("a press pays for one prompt bet", async (t) => {
  let nowMS = 0;
  t.mock.method(performance, "now", () => nowMS);
  const { adapter, play, shown } = await startAdapter(t, Array(6).fill(0n), { presentation: { noAutoplay: true } });
  const { presses } = adapter;
  const wait = () => (nowMS += 3000);
  for (const [name, steps, asks] of [
    ["a press", [() => presses.press()], 0],
    ["its release", [() => presses.release()], 1],
    ["an old press", [() => presses.press(), wait], 1],
    ["a long press", [() => presses.press(), wait, () => presses.release()], 0],
    ["a press that ended a bonus", [() => presses.press(), () => adapter.respond("/wallet/end-round", "")], 1],
  ]) {
    for (const step of steps) await step();
    await play();
    assert.equal(shown.splice(0).length, asks, name);
  }
});

const refused = (code, effect = "not_applied") => ({ effect, code });

for (const [name, failure, options, want, status] of [
  ["web-sdk is reloaded", refused("stake_limit"), {}, ["No bet was placed", "reload"]],
  ["another page gets its error", refused("stake_limit"), { webSDK: false }, ["No bet was placed"], 400],
  ["the bet is repeated", refused("no_leader", "not_applied_retryable"), {}, ["No bet was placed"], 200],
  ["or given up", refused("no_leader", "not_applied_retryable"), { answers: [1] }, ["No bet was placed", "reload"]],
  ["a frozen round had its bet", refused("round_frozen"), {}, ["The game has stopped", "reload"]],
]) {
  test(`after a refusal, ${name}`, async (t) => {
    const { play, shown } = await startAdapter(t, [failure, 0n], options);
    const reply = await Promise.race([play(), settled()]);
    assert.deepEqual([shown, reply?.status], [want, status]);
  });
}
