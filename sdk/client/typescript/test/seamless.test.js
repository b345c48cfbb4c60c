import assert from "node:assert/strict";
import { test } from "node:test";
import { CasinoBalance } from "../dist/game/index.js";
import { Player } from "../dist/index.js";
import { english, explain, needsRelaunch } from "../dist/page/index.js";

/** Replaces the clocks, and returns a function that advances them. */
function clock(t) {
  t.mock.timers.enable({ apis: ["setTimeout", "Date"] });
  t.mock.method(performance, "now", () => Date.now());
  t.mock.method(Math, "random", () => 0.5);
  return async (forMS) => {
    for (let ms = 0; ms < forMS; ms += 50) {
      await new Promise(setImmediate);
      t.mock.timers.tick(50);
    }
    await new Promise(setImmediate);
  };
}

function playerOf(t, fetch) {
  const nodes = [..."abc"].map((name) => ({ name, region: name, url: `https://${name}.invalid` }));
  const player = new Player({ nodes, wallet: "w", token: "t", fetch });
  t.after(() => player.close());
  return player;
}

test("the casino's refusals have their own sentences, and only an expired session ends the page", () => {
  for (const code of ["casino_unavailable", "casino_refused", "casino_session_expired"]) {
    const failure = { effect: "not_applied", code };
    assert.deepEqual([explain(failure), needsRelaunch(failure)], [english[code], code === "casino_session_expired"]);
  }
});

for (const [seamless, sent] of [
  [true, 1],
  [false, 2],
]) {
  test(`after a slow round, the next goes to ${sent} of 3 nodes if seamless is ${seamless}`, async (t) => {
    const advance = clock(t);
    let plays = 0;
    const player = playerOf(t, async (url, { body }) => {
      const sessions = [{ session: "s", game: "game", nextStep: "1" }];
      if (!url.endsWith("/Play")) return Response.json({ position: {}, wallet: { seamless, sessions } });
      plays++;
      await new Promise((resolve) => setTimeout(resolve, 3000));
      return Response.json({ position: {}, step: JSON.parse(body).step });
    });
    const sat = player.sit("game");
    await advance(500);
    for (let round = 0; round < 2; round++) {
      plays = 0;
      const played = (await sat).value.play({ mode: "base", stakeMinor: 10n });
      await advance(5000);
      assert.equal((await played).effect, "applied");
    }
    assert.equal(plays, sent);
  });
}

test("a watch outlasts a failure of the casino", async (t) => {
  const advance = clock(t);
  const code = "casino_unavailable";
  const value = Buffer.from([8, 1, 18, code.length, ...Buffer.from(code)]).toString("base64");
  const responses = [
    Response.json({ details: [{ type: "edgereel.v1.ErrorDetail", value }] }, { status: 400 }),
    Response.json({ changes: [{ walletSeq: "2" }] }),
  ];
  const next = playerOf(t, async () => responses.shift())
    .changes(1n)
    .next();
  await advance(1000);
  assert.equal((await next).value.value.walletSeq, 2n);
});

test("the balance is read while idle, more often before a deposit, and not during play or while hidden", async (t) => {
  const advance = clock(t);
  let reads = 0;
  const balance = new CasinoBalance({ wallet: async () => ({ effect: "applied", value: {} }) }, () => reads++);
  const readsIn = async (forMS) => {
    const before = reads;
    await advance(forMS);
    return reads - before;
  };
  assert.equal(await readsIn(50_000), 2);
  balance.postpone();
  assert.equal(await readsIn(19_000), 0);
  await balance.expectDeposit();
  assert.equal(await readsIn(10_000), 3);
  await advance(120_000);
  assert.equal(await readsIn(40_000), 2);
  globalThis.document = { hidden: true };
  assert.equal(await readsIn(40_000), 0);
  delete globalThis.document;
  balance.stop();
  balance.postpone();
  assert.equal(await readsIn(40_000), 0);
});

/** Follows a wallet with 1,000 minor units, whose next read returns `wallet`. */
function follow(t) {
  const casino = { advance: clock(t), reads: 0, wallet: { walletSeq: 1n, balanceMinor: 1000n, owed: [] } };
  const wallet = async () => {
    casino.reads++;
    return { effect: "applied", value: casino.wallet };
  };
  casino.balance = new CasinoBalance({ wallet }, () => {}, casino.wallet);
  t.after(() => casino.balance.stop());
  return casino;
}

const win = { position: { walletSeq: 2n }, round: "w-1", costMinor: 10n, roundWinMinor: 50n, balanceMinor: 1040n };
const unpaid = { walletSeq: 2n, balanceMinor: 990n, owed: [{ kind: "win", round: "w-1", amountMinor: 50n }] };

test("a win that the watch or the next bet confirms causes no read", async (t) => {
  const casino = follow(t);
  casino.balance.played(win);
  casino.balance.changed({ walletSeq: 2n, balanceMinor: 1040n, delivery: "acknowledged" });
  await casino.advance(19_000);
  casino.balance.played({ ...win, position: { walletSeq: 3n }, balanceMinor: 1080n });
  await casino.advance(5000);
  casino.balance.played({ ...win, position: { walletSeq: 4n }, roundWinMinor: 0n, balanceMinor: 1070n });
  await casino.advance(19_000);
  assert.deepEqual([casino.reads, casino.balance.balanceMinor], [0, 1070n]);
});

for (const [name, learn, withinMS] of [
  ["the watch", (balance) => balance.changed({ walletSeq: 2n, balanceMinor: 1040n, delivery: "pending" }), 50],
  ["a refused bet", (balance) => balance.failed({ code: "casino_refused", owed: true }), 50],
  ["silence", () => {}, 7050],
]) {
  test(`after ${name}, an unpaid win is apart from the balance until it is paid`, async (t) => {
    const casino = follow(t);
    const { balance } = casino;
    casino.wallet = unpaid;
    balance.played(win);
    learn(balance);
    await casino.advance(withinMS);
    assert.deepEqual([balance.balanceMinor, balance.owed], [990n, unpaid.owed]);
    // A step of an open round in another game has the balance with the win.
    balance.played({ position: { walletSeq: 3n }, roundOpen: true, balanceMinor: 1040n });
    assert.equal(balance.balanceMinor, 990n);
    casino.wallet = { walletSeq: 3n, balanceMinor: 1040n, owed: [] };
    await casino.advance(3050);
    assert.deepEqual([balance.balanceMinor, balance.owed], [1040n, []]);
  });
}

test("a bet that was not sent is not blamed on a silent casino", () => {
  assert.equal(explain({ effect: "not_applied", code: "casino_unavailable", owed: true }), english.owed);
});
