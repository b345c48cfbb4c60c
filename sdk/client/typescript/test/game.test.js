import assert from "node:assert/strict";
import { test } from "node:test";
import { Controls, loadRules, Pots, payOf, RoundHistory } from "../dist/game/index.js";
import { readCode } from "../dist/page/code.js";
import { explain, needsRelaunch } from "../dist/page/index.js";

const game = {
  modes: [
    { name: "buy", costX100: 7500 },
    { name: "base", costX100: 100 },
    { name: "ante", costX100: 150 },
  ],
  actions: [
    { id: 1, choices: 0 },
    { id: 2, choices: 3 },
  ],
};

function sit(openRound, more = {}, options = {}) {
  const rules = { modes: ["base", "buy"], betLevelsMinor: [10n, 100n], defaultBetMinor: 100n };
  const session = { rules, freeRounds: [], recentRounds: [], realityCheck: {}, openRound, ...more };
  return { session, controls: new Controls({ game, session }, options) };
}

/** Runs Autoplay to its end, and returns the cost of each step. */
async function autoplay({ session, controls }, limits, wins = [], afterStep = () => {}) {
  const costs = [];
  const play = async (bet) => {
    assert.notEqual(bet.mode, "buy");
    const [round, costMinor] = [session.openRound?.round ?? "new", bet.grantId ? 0n : (bet.stakeMinor ?? 0n)];
    session.openRound = undefined;
    afterStep(session);
    return { round, costMinor, roundWinMinor: wins[costs.push(costMinor) - 1] ?? 0n };
  };
  controls.startAutoplay({ rounds: 5, lossLimitMinor: 10_000n, ...limits });
  while (await controls.autoplayStep(play));
  assert.equal(controls.autoplayLeft, 0);
  return String(costs);
}

test("only a confirmation of the current price buys a round", async () => {
  const { session, controls } = sit();
  assert.equal(await controls.buy("buy", () => false), undefined);
  assert.equal((await controls.buy("buy", ({ price }) => price === 7500n)).mode, "buy");
  controls.select({ mode: "buy", stakeMinor: 10n });
  assert.deepEqual(controls.spin(), { mode: "base", stakeMinor: 10n });
  assert.equal(await controls.buy("buy", () => !controls.select({ stakeMinor: 100n })), undefined);
  session.rules.modes = ["buy"];
  assert.equal(controls.spin(), undefined);
});

test("a page starts at the last paid stake, and at the default only for a new player", () => {
  const [paid, free] = [
    (stakeMinor) => ({ round: "w-1", stakeMinor }),
    (stakeMinor) => ({ round: "w-2", stakeMinor, grantId: "g" }),
  ];
  for (const [recentRounds, want] of [
    [[], 100n],
    [undefined, 10n],
    [[paid(10n)], 10n],
    [[paid(50n)], 10n],
    [[paid(100n)], 100n],
    [[free(500n)], 10n],
    [[free(500n), paid(10n)], 10n],
    [[free(5n), paid(100n)], 10n],
  ])
    assert.equal(sit(undefined, { recentRounds }).controls.spin().stakeMinor, want);
});

test("the stake follows the rules and cheaper rounds down, but never up", () => {
  const { session, controls } = sit();
  const stakeAt = (...betLevelsMinor) => {
    Object.assign(session.rules, { betLevelsMinor });
    return controls.spin().stakeMinor;
  };
  assert.deepEqual([stakeAt(10n, 50n), stakeAt(10n, 50n, 100n), stakeAt(200n)], [50n, 50n, 50n]);
  assert.deepEqual(controls.stakes, [50n, 200n]);
  controls.select({ stakeMinor: 200n });
  session.last = { round: "w-1", freeRound: { grantId: "g", stakeMinor: 50n } };
  assert.equal(stakeAt(10n, 50n, 200n), 50n);
  controls.select({ stakeMinor: 200n });
  assert.equal(stakeAt(10n, 50n, 200n), 200n);
});

test("an ante stays on only in a page that offers antes, and while the rules allow it", () => {
  const names = (list) => String(list.map(({ name, mode }) => name ?? mode));
  for (const [antes, modes, purchases, spun] of [
    [false, "base", "ante,buy", "base"],
    [true, "base,ante", "buy", "ante"],
  ]) {
    const { session, controls } = sit(undefined, {}, { antes });
    session.rules.modes.push("ante");
    controls.select({ mode: "ante" });
    assert.deepEqual(
      [names(controls.modes), names(controls.purchases), controls.spin().mode],
      [modes, purchases, spun],
    );
    for (session.rules.modes of [["base"], ["base", "ante"]]) assert.equal(controls.spin().mode, "base");
    session.rules.modes = ["ante"];
    assert.deepEqual([controls.spin(), names(controls.purchases)], [undefined, "ante"]);
  }
});

test("Autoplay keeps to its count and its loss limit", async () => {
  assert.throws(() => sit().controls.startAutoplay({ rounds: 5 }), RangeError);
  assert.equal(await autoplay(sit(), { rounds: 2 }), "100,100");
  assert.equal(await autoplay(sit(), { lossLimitMinor: 299n }), "100,100");
  assert.equal(await autoplay(sit(), { lossLimitMinor: 299n }, [1n]), "100,100,100");
  const bought = { round: "old", mode: "buy", stakeMinor: 10n, grantId: "", nextActions: 1 << 1 };
  assert.equal(await autoplay(sit(bought), { lossLimitMinor: 20n }, [5000n]), "0,10,10");
});

test("Autoplay stops when the player has something to decide", async () => {
  for (const change of [
    (session) => session.rules.betLevelsMinor.splice(0, 2, 200n),
    (session) => Object.assign(session.rules, { presentation: { noAutoplay: true } }),
    (session) => Object.assign(session.realityCheck, { due: true }),
    (session) => Object.assign(session, { openRound: { nextActions: 1 << 2 } }),
  ])
    assert.equal(await autoplay(sit(), {}, [], change), "100", String(change));
  const free = sit();
  free.session.freeRounds.push({ grantId: "g", stakeMinor: 100n });
  assert.equal(await autoplay(free, {}, [], (session) => session.freeRounds.pop()), "0");
});

test("a round that spans pages is listed once", async () => {
  const start = { session: "1", firstStep: 3n, mode: "base", stakeMinor: 5n };
  const pages = {
    "": {
      rounds: [{ round: "2", session: "", firstStep: 0n, costMinor: 0n, paidMinor: 9n, partial: true }],
      nextCursor: "a",
    },
    a: { rounds: [], nextCursor: "b" },
    b: { rounds: [{ round: "2", costMinor: 5n, paidMinor: 0n, partial: false, ...start }], nextCursor: "" },
  };
  const history = new RoundHistory({ rounds: async (_, cursor) => ({ effect: "applied", value: pages[cursor] }) }, "g");
  await Promise.all([history.more(), history.more()]);
  assert.deepEqual(history.rounds, [{ round: "2", costMinor: 5n, paidMinor: 9n, partial: false, ...start }]);
  assert.ok(history.complete);
});

test("pays are exact", () => assert.equal(payOf({ win_x: "1.10" }, 10n ** 18n + 10n), 11n * 10n ** 17n + 11n));

test("a failed launch links only to a lobby that the cluster signed", () => {
  const lobby = "https://casino.example/?é";
  const claims = JSON.stringify({ launch: { language: "id", lobby: Buffer.from(lobby).toString("base64") } });
  const code = `a.${Buffer.from(claims).toString("base64url")}.b`;
  assert.deepEqual(readCode(code, { code: "code_used" }), { language: "id", lobbyURL: lobby });
  assert.equal(readCode(code, { code: "token_forged" }).lobbyURL, "");
  assert.equal(readCode("cut off", { code: "code_used" }).lobbyURL, "");
});

test("a replaced cluster sends the player to the lobby", () => {
  for (const effect of ["not_applied_retryable", "unknown"]) {
    assert.ok(needsRelaunch({ effect, code: "cluster_replaced" }));
    assert.match(explain({ effect, code: "cluster_replaced" }), /lobby, and check your balance/);
  }
});

test("Autoplay says why it stopped", async () => {
  for (const [want, limits, change] of [
    ["rounds", {}],
    ["loss_limit", { lossLimitMinor: 299n }],
    ["loss_limit", { lossLimitMinor: 1n }],
    ["choice", {}, (session) => Object.assign(session, { openRound: { nextActions: 1 << 2 } })],
    ["bet_changed", {}, (session) => session.rules.betLevelsMinor.pop()],
  ]) {
    const [seat, reasons] = [sit(), []];
    seat.controls.onAutoplayEnd = (reason) => reasons.push(reason);
    await autoplay(seat, limits, [], change);
    assert.deepEqual(reasons, [want]);
  }
});

test("pots are stale if the node says so, or if they cannot be read", async (t) => {
  let [nowMS, read] = [0];
  t.mock.method(Date, "now", () => nowMS);
  const pots = new Pots({ jackpots: async () => read }, {});
  t.after(() => pots.stop());
  const answer = (stale) => ({ effect: "applied", value: { jackpots: ["pool"], stale } });
  const [lost, seen] = [{ effect: "not_applied_retryable", code: "no_answer" }, []];
  for (read of [answer(false), lost, lost, answer(false), answer(true)]) {
    nowMS += 10_000;
    await pots.follow();
    seen.push(pots.stale);
  }
  assert.deepEqual([seen, pots.jackpots], [[false, false, true, false, true], ["pool"]]);
});

test("a jackpot's terms have one kind of digits", async () => {
  const parts = [[{ ratio: 0.012345 }, " ", { minor: "1000", currency: "EUR", exponent: 2 }]];
  const player = { rules: async () => ({ effect: "applied", value: JSON.stringify({ sections: [{ parts }] }) }) };
  const terms = async (language) =>
    (await loadRules({ player, session: {}, game, language })).value.sections[0].paragraphs[0];
  assert.equal(await terms("pt-BR"), "1,2345% €\u00a010,00");
  assert.doesNotMatch(await terms("ar-EG"), /[0-9]/);
  assert.doesNotMatch(await terms("ar-MA"), /[\u0660-\u0669]/);
});
