import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import {
  costOf,
  english,
  exactCostOf,
  explain,
  formatMoney,
  freeBet,
  launch,
  modesAt,
  scaleAmount,
  stakesOf,
} from "../dist/page/index.js";
import { RealityCheck } from "../dist/reality.js";

test("money is exact in every locale and currency", () => {
  for (const [minor, currency, exponent, language, want] of [
    [-5n, "EUR", 2, "en", "-€0.05"],
    [123_450n, "EUR", 2, "de", "1.234,50 €"],
    [2n ** 63n - 1n, "USD", 2, "en", "$92,233,720,368,547,758.07"],
    [1500n, "JPY", 0, "en", "¥1,500"],
    [1n, "BTC", 8, "en", "BTC 0.00000001"],
    [1_500_000n, "USDT", 6, "en", "1.500000 USDT"],
  ]) {
    assert.equal(formatMoney(minor, { currency, exponent }, language).replace(/\s/g, " "), want);
  }
  assert.match(formatMoney(7n, { currency: "EUR", exponent: 0 }, "not a tag"), /7/);
});

test("no error code shows a node's message, and an unknown outcome never says that nothing was charged", () => {
  const reference = readFileSync(new URL("../../../../docs/reference/errors.md", import.meta.url), "utf8");
  const codes = [...reference.matchAll(/`(\w+)`/g)].map(([, code]) => code);
  for (const code of [...codes, "constructor"]) {
    const failure = { code, message: "SECRET", hint: "SECRET" };
    assert.match(explain({ ...failure, effect: "not_applied" }), /^(?!.*SECRET)[A-Z][^{_]+\.$/);
    assert.doesNotMatch(explain({ ...failure, effect: "unknown" }), /were not charged/);
  }
  assert.deepEqual(
    Object.keys(english)
      .slice(10)
      .filter((code) => !codes.includes(code)),
    ["commitment_broken", "no_answer", "no_launch", "other_currency", "step_pending"],
  );
});

test("sentences can be translated, and say when a limit ends", () => {
  const failure = { effect: "not_applied", code: "time_limit", resumeAtMS: new Date(2030, 0, 2, 3, 4, 5).getTime() };
  const sentences = { time_limit: "Zeit um.", resume: "Weiter am {time}." };
  assert.equal(explain(failure, { language: "de", sentences }), "Zeit um. Weiter am 02.01.2030, 03:05.");
});

test("a block is explained even if the last bet's outcome is unknown", () => {
  const [untilMS, revoked] = [new Date(2030, 0, 2, 3, 4).getTime(), { code: "token_revoked", refused: true }];
  for (const effect of ["not_applied", "unknown"]) {
    const text = (selfExclusion) =>
      explain({ ...revoked, effect, block: { selfExclusion, untilMS } }, { language: "de" });
    assert.match(text(true), /^You have excluded yourself until 02.01.2030, 03:04\./);
    assert.match(text(false), /^Your account is blocked.* again on 02.01.2030, 03:04\./);
    for (const selfExclusion of [true, false]) assert.match(text(selfExclusion), /is saved, and its win is yours\.$/);
  }
});

test("a grant that can no longer be played does not hold up other rounds", () => {
  const game = { stakeMultipleMinor: 10n, modes: [{ name: "base", costX100: 100 }] };
  const rules = { modes: ["base"], maxRoundCostMinor: 200n };
  const next = (...stakes) => freeBet(game, { rules, freeRounds: stakes.map((stakeMinor) => ({ stakeMinor })) });
  assert.equal(next(500n), undefined, "the operator has lowered the maximum cost");
  assert.equal(next(25n), undefined, "the game does not take this stake");
  assert.equal(next(500n, 200n, 20n).stakeMinor, 200n);
});

test("only bets that the rules allow are offered", () => {
  const game = {
    stakeMultipleMinor: 10n,
    modes: [
      { name: "base", costX100: 100 },
      { name: "buy", costX100: 7500 },
    ],
  };
  const open = { betLevelsMinor: [], modes: ["base", "buy"], minStakeMinor: 100_000n, maxStakeMinor: 1_000_000n };
  const brand = { ...open, betLevelsMinor: [20n, 40n, 2000n], defaultBetMinor: 40n, maxRoundCostMinor: 1500n };
  assert.equal(String(stakesOf(game, undefined).levelsMinor), "10,20,50,100,200,500");
  assert.equal(String(stakesOf(game, open).levelsMinor), "100000,200000,500000,1000000");
  assert.deepEqual(stakesOf(game, brand), { levelsMinor: [20n, 40n], defaultMinor: 40n });
  assert.deepEqual([modesAt(game, brand, 20n).length, modesAt(game, brand, 40n).length], [2, 1]);
  assert.deepEqual(stakesOf(game, { ...brand, modes: [] }).levelsMinor, []);
});

test("a game with a unit stake offers every mode at every stake", () => {
  const game = { unitStake: 100n, stakeMultipleMinor: 1n, modes: [{ name: "ante", costX100: 125 }] };
  const bet = { mode: "ante", stakeMinor: 10n };
  const euros = (amount) => formatMoney(amount, { currency: "EUR", exponent: 2 }, "en");
  assert.equal(String(stakesOf(game, undefined).levelsMinor), "10,20,50,100,200,500");
  assert.deepEqual(modesAt(game, { modes: ["ante"], maxRoundCostMinor: 12n }, 10n), []);
  assert.deepEqual([euros(exactCostOf(game, bet)), costOf(game, bet)], ["€0.125", 13n]);
  assert.deepEqual(
    [100n, 9n, 10n, 0n].map((unitStake) => euros(scaleAmount("51", { unitStake, stakeMinor: 10n }))),
    ["€0.051", "€0.5666", "€0.51", "€0.51"],
  );
});

test("a reality check is due once in each interval, and again after a break", (t) => {
  let nowMS = 0;
  t.mock.method(performance, "now", () => nowMS);
  t.mock.method(Date, "now", () => nowMS);
  const check = new RealityCheck(() => 1000);
  const dueAfter = (timeMS) => {
    nowMS += timeMS;
    return check.due;
  };
  check.update({ elapsedMs: 900n });
  assert.deepEqual([dueAfter(99), dueAfter(1)], [false, true]);
  check.acknowledge();
  assert.deepEqual([dueAfter(999), dueAfter(1)], [false, true]);
  check.acknowledge();
  check.update({ elapsedMs: 0n });
  assert.deepEqual([dueAfter(999), dueAfter(1)], [false, true]);
});

test("a launch retries with one key, and renews its token until the launch ends", async (t) => {
  t.mock.timers.enable({ apis: ["setTimeout", "Date"] });
  t.mock.method(performance, "now", () => Date.now());
  const sent = [];
  const fetch = async (url, { headers, body }) => {
    sent.push({ call: `${url.split("/").pop()} ${headers.Authorization.slice(7)}`, body });
    if (sent.length === 1) throw new Error("lost");
    const access = { token: `t${Date.now() / 1000}`, game: "g", expiresInMs: 20_000, endsInMs: 40_000 - Date.now() };
    return Response.json({ access, position: {}, wallet: { sessions: [{ game: "g" }] }, games: [{ id: "g" }] });
  };
  const nodes = [..."ab"].map((name) => ({ name, region: name, url: `https://${name}.invalid` }));
  const { value: launched } = await launch({ url: "https://games.invalid/#code=c", nodes, fetch });
  t.after(launched.close);
  for (let second = 0; second < 60; second++) {
    t.mock.timers.tick(1000);
    await new Promise(setImmediate);
  }
  await launched.player.games();
  assert.equal(sent[0].body, sent[1].body);
  assert.deepEqual(
    sent.map(({ call }) => call).filter((call) => !call.startsWith("GetWallet")),
    ["Redeem c", "Redeem c", "ListGames t0", "ListPlayerRounds t0", "Renew t0", "Renew t10", "ListGames t20"],
  );
});

for (const [name, pageUrl, revision, openRound, want] of [
  ["stays without a revision", "/old/", "", undefined, []],
  ["reloads for revised rules", "/old/", "1.0.0+r1", undefined, ["/old/"]],
  ["moves to a revised front end", "/new/", "1.0.0+r1", undefined, ["/new/"]],
  ["finishes its round before a revision", "/new/", "1.0.0+r1", { round: "r" }, []],
]) {
  test(`an open page ${name}`, async (t) => {
    t.mock.timers.enable({ apis: ["setTimeout", "Date"] });
    const loaded = [];
    const location = new URL("https://games.invalid/old/#code=c");
    location.reload = () => loaded.push(location.pathname);
    const replaceState = (_state, _title, url = "") => Object.assign(location, { href: new URL(url, location).href });
    const browser = { location, history: { replaceState }, addEventListener() {} };
    Object.assign(globalThis, browser);
    t.after(() => Object.keys(browser).map((key) => delete globalThis[key]));
    const access = { token: "t", game: "g", expiresInMs: 2000, endsInMs: 60_000, moduleDigest: "m", pageUrl: "/old/" };
    const wallet = { sessions: [{ game: "g", nextStep: 1, openRound }] };
    const fetch = async () => Response.json({ access, position: {}, wallet, games: [{ id: "g" }] });
    const { value: launched } = await launch({ nodes: [{ name: "a", region: "a", url: "https://a.invalid" }], fetch });
    t.after(launched.close);
    Object.assign(access, { pageUrl, revision });
    for (let second = 0; second < 8; second++) {
      t.mock.timers.tick(1000);
      await new Promise(setImmediate);
    }
    await Promise.race([launched.followRelease(), new Promise(setImmediate)]);
    assert.deepEqual(loaded, want);
  });
}
