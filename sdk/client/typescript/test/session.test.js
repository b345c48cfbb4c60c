import assert from "node:assert/strict";
import { test } from "node:test";
import { Player } from "../dist/index.js";

const spin = { mode: "base", stakeMinor: 10n };
const answer = (body) => Response.json({ position: {}, ...body });
const lose = () => Promise.reject(new Error("lost"));

function refuse(code, effect = 1) {
  const value = Buffer.from([8, effect, 18, code.length, ...Buffer.from(code)]).toString("base64");
  return Response.json({ details: [{ type: "edgereel.v1.ErrorDetail", value }] }, { status: 400 });
}

/** A player of the scripted nodes a and b. `next` has what is done with the next requests of a procedure. */
function scripted(t, openRound) {
  const s = { next: {}, nowMS: 0, sessions: [] };
  t.mock.method(performance, "now", () => s.nowMS);
  const serve = {
    GetWallet: () => answer({ wallet: { sessions: s.sessions, nextCommitment: "shown" } }),
    OpenSession(request) {
      s.sessions = [{ ...request, session: request.key, nextStep: "1", openRound }];
      return answer({ session: s.sessions[0] });
    },
    CloseSession() {
      if (openRound) return refuse("round_open");
      s.sessions = [];
      return answer({ seed: "00" });
    },
    Play({ step, stakeMinor, action, choice }) {
      if (openRound && stakeMinor) return refuse("bad_stake");
      if (openRound && (action !== 1 || choice)) return refuse("action_not_allowed");
      return answer({ step, roundOpen: Boolean(openRound), ...openRound });
    },
  };
  const fetch = async (url, { body, signal }) => {
    const procedure = url.split("/").pop();
    const deliver = (changed) => serve[procedure]({ ...JSON.parse(body), ...changed });
    return s.next[procedure]?.shift()?.(deliver, { url, body, signal }) ?? deliver();
  };
  const nodes = [..."ab"].map((name) => ({ name, region: name, url: `https://${name}.invalid` }));
  s.player = new Player({ nodes, wallet: "w", token: "t", fetch, patienceMS: 10_000 });
  s.sit = async () => (await s.player.sit("game")).value;
  t.after(() => s.player.close());
  return s;
}

for (const [code, bet] of [
  ["bad_stake", spin],
  ["action_not_allowed", { action: 2 }],
  ["action_not_allowed", { action: 33 }],
  ["action_not_allowed", { action: 1, choice: 9 }],
]) {
  test(`a bet that the round does not offer cannot lock it: ${bet.action ?? "stake"}`, async (t) => {
    const s = scripted(t, { nextActions: 2 });
    const session = await s.sit();
    s.next.Play = [lose];
    const refused = await session.play(bet);
    await session.settle();
    assert.equal((await session.play({ action: 1 })).effect, "applied");
    assert.deepEqual([refused.effect, refused.code], ["not_applied", code]);
  });
}

test("a session with another seed than was shown is not left for the next page", async (t) => {
  const s = scripted(t);
  s.next.OpenSession = [(deliver) => deliver({ commitment: "other" })];
  assert.equal((await s.player.sit("game")).code, "commitment_broken");
  assert.deepEqual(s.sessions, []);
});

test("a seed is revealed although the answer to close was lost", async (t) => {
  const s = scripted(t);
  const session = await s.sit();
  const abort = new AbortController();
  s.next.CloseSession = [(deliver) => lose(deliver(), abort.abort())];
  assert.equal((await session.close({ signal: abort.signal })).effect, "unknown");
  await s.sit();
  assert.equal(session.reveals.length, 1);
});

const tooFast = () => refuse("too_fast", 2);
const noLeader = () => refuse("no_leader", 2);
for (const [name, fates, node] of [
  ["a node is not left for what the other said too", [noLeader, noLeader, noLeader], "a"],
  ["nor for the minimum spin time", [tooFast], "a"],
  ["a dead node is left all the same", [lose, noLeader, lose], "b"],
]) {
  test(name, async (t) => {
    const s = scripted(t);
    const session = await s.sit();
    s.next.Play = fates;
    await session.play(spin);
    await session.play(spin);
    assert.equal(s.player.node, node);
  });
}

test("reading the wallet does not move a round", async (t) => {
  const s = scripted(t, { nextActions: 2 });
  const session = await s.sit();
  s.next.Play = [lose];
  await session.play({ action: 1 });
  s.nowMS += 3000;
  await s.player.wallet();
  await session.play({ action: 1 });
  assert.equal(s.player.node, "b");
});

test("a watch at a silent node follows play at once", async (t) => {
  t.mock.timers.enable({ apis: ["setTimeout"] }); // no limit and no pause ever ends
  const s = scripted(t);
  const session = await s.sit();
  const watches = [];
  const hang = (_, { url, body, signal }) =>
    new Promise((resolve, reject) => {
      watches.push({ at: `${new URL(url).host} after ${JSON.parse(body).afterSeq}`, signal, resolve });
      signal.addEventListener("abort", () => reject(signal.reason));
    });
  const waiting = async () => {
    await new Promise(setImmediate);
    return watches.filter(({ signal }) => !signal.aborted).map(({ at }) => at);
  };
  s.next.WatchWallet = [hang, hang];
  const change = s.player.changes(7n).next();
  await session.play(spin);
  assert.deepEqual([await waiting(), watches.length], [["a.invalid after 7"], 1]);

  s.next.Play = [lose];
  await session.play(spin);
  assert.deepEqual(await waiting(), ["b.invalid after 7"]);
  watches[1].resolve(answer({ changes: [{ walletSeq: "8" }] }));
  assert.equal((await change).value.value.walletSeq, 8n);
});

test("a page that cannot check seeds is told so before it plays", (t) => {
  t.mock.getter(Crypto.prototype, "subtle", () => undefined);
  assert.throws(() => scripted(t), /secure context/);
});

test("only a retry repeats a request id", async (t) => {
  const s = scripted(t);
  const session = await s.sit();
  const ids = [];
  s.next.Play = [lose, undefined, undefined].map((fate) => (_, { body }) => {
    ids.push(JSON.parse(body).requestId);
    return fate?.();
  });
  for (let i = 0; i < 2; i++) assert.equal((await session.play(spin)).effect, "applied");
  assert.equal(ids[1], ids[0]);
  assert.equal(new Set(ids).size, 2);
});

test("a winner's step is repeated until it has its prize", async (t) => {
  const s = scripted(t);
  const session = await s.sit();
  const bodies = new Set();
  const waiting = (_, { body }) => bodies.add(body) && refuse("jackpot_pending", 3);
  s.next.Play = [waiting, waiting, waiting, () => answer({ step: "1", jackpot: { prizeMinor: "500" } })];
  assert.deepEqual([(await session.play(spin)).value.jackpot.prizeMinor, bodies.size], [500n, 1]);
});

test("a reload waits for the jackpot of its round", async (t) => {
  const s = scripted(t);
  s.sessions = [{ game: "game", session: "s", nextStep: "2", openRound: { round: "r", jackpotPending: true } }];
  const paid = () => {
    s.sessions[0].openRound = undefined;
    return answer({ step: "1", round: "r", jackpot: { prizeMinor: "500" } });
  };
  s.next.LookUpStep = [() => refuse("jackpot_pending", 3), paid];
  const { openRound, last } = await s.sit();
  assert.deepEqual([openRound, last.jackpot.prizeMinor], [undefined, 500n]);
});

test("reading the pots from a standby does not move the player", async (t) => {
  const s = scripted(t);
  await s.sit();
  const { node } = s.player;
  s.next.GetJackpots = [lose, () => answer({ stale: true })];
  assert.deepEqual([(await s.player.jackpots()).value.stale, s.player.node], [true, node]);
});
