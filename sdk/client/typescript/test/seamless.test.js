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
