// Needs a running `edgereel dev`: EDGEREEL_CLUSTER names its cluster.json, NODE_EXTRA_CA_CERTS its authority.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { Player } from "@edgereel/client";

const cluster = JSON.parse(readFileSync(process.env.EDGEREEL_CLUSTER));
const nodes = cluster.nodes.map(({ node, region, api }) => ({ name: node, region, url: `https://${api}` }));
const spin = { mode: "base", stakeMinor: 10n };

/** Makes an operator's call, again while nodes ask for that. */
async function operate(procedure, request) {
  for (let tries = 0; ; tries++) {
    const response = await fetch(`${nodes[0].url}/edgereel.v1.OperatorService/${procedure}`, {
      method: "POST",
      headers: { "Content-Type": "application/json", Authorization: `Bearer ${cluster.operator_token}` },
      body: JSON.stringify(request),
    });
    const answer = await response.json();
    if (response.ok) return answer;
    assert.ok(response.status === 503 && tries < 10, answer.message);
  }
}

function must(result) {
  assert.equal(result.effect, "applied", `${result.code}: ${result.message}`);
  return result.value;
}

/** A new player. `once` has something else done with his next request of a procedure; `always` with all others. */
async function guest(t, amountMinor) {
  const name = crypto.randomUUID();
  const { wallet } = (await operate("OpenWallet", { player: name, currency: "EUR", homeRegion: "eu-west" })).wallet;
  const { token } = await operate("IssuePlayerToken", { player: name, wallet, ttlSeconds: 3600 });
  const g = { wallet, token, name, once: {}, always: (deliver) => deliver() };
  const network = async (url, init) => {
    const procedure = url.split("/").pop();
    const fate = g.once[procedure] ?? g.always;
    delete g.once[procedure];
    init.signal.throwIfAborted();
    return fate(() => fetch(url, { ...init, signal: undefined }));
  };
  g.page = () => {
    // No second copy is sent only because this machine is slow.
    const player = new Player({ nodes, wallet, token, fetch: network, patienceMS: 10_000, budgetMS: 60_000 });
    t.after(() => player.close());
    return player;
  };
  g.deposit = (amountMinor) =>
    operate("Deposit", { wallet, transactionId: crypto.randomUUID(), amountMinor, currency: "EUR" });
  g.player = g.page();
  g.balance = async () => must(await g.player.wallet()).balanceMinor;
  await g.deposit(amountMinor);
  return g;
}

function lose() {
  throw new Error("lost");
}

test("every step is paid once where requests and answers are lost and come late", async (t) => {
  const g = await guest(t, 100_000);
  const held = [];
  let seed = 1;
  g.always = async (deliver) => {
    seed = (seed * 48271) % 2147483647;
    if (seed % 7 === 0) lose(held.push(deliver));
    if (seed % 7 === 1) lose(await deliver());
    if (seed % 7 === 2) await held.shift()?.();
    return deliver();
  };
  const session = must(await g.player.sit("comet-spins"));
  let balanceMinor = 100_000n;
  for (let round = 1; round <= 60; round++) {
    do {
      const bet = session.openRound ? { action: 1 } : { ...spin, mode: round % 25 ? "base" : "buy" };
      const { winMinor, costMinor } = must(await session.play(bet));
      balanceMinor += winMinor - costMinor;
    } while (session.openRound);
    if (round % 20 === 0) must(await session.close());
  }
  await Promise.all(held.splice(0).map((deliver) => deliver()));
  assert.equal(await g.balance(), balanceMinor);
  assert.deepEqual(
    session.reveals.map((reveal) => reveal.matches),
    [true, true, true],
  );
});

test("a refused spin stays refused when its lost copy arrives after a deposit", async (t) => {
  const g = await guest(t, 5);
  const session = must(await g.player.sit("harbor-lines"));
  const held = [];
  g.once.Play = (deliver) => lose(held.push(deliver));
  const { effect, code, hint } = await session.play(spin);
  assert.deepEqual([effect, code, hint], ["not_applied", "insufficient_funds", "Lower the stake or deposit first."]);
  await g.deposit(100);
  assert.equal((await held[0]()).ok, false);
  assert.equal(await g.balance(), 105n);
  must(await session.play(spin));
});

test("an aborted spin is unknown until it is settled, whatever is refused meanwhile", async (t) => {
  const g = await guest(t, 100);
  const session = must(await g.player.sit("harbor-lines"));
  assert.equal((await session.play(spin, { signal: AbortSignal.abort() })).effect, "not_applied_retryable");
  const abort = new AbortController();
  g.once.Play = async (deliver) => lose(await deliver(), abort.abort());
  const { effect, code } = await session.play(spin, { signal: abort.signal });
  assert.deepEqual([effect, code, session.pending], ["unknown", "aborted", true]);
  assert.equal((await session.play(spin)).code, "step_pending");
  g.player.renew("wrong");
  assert.equal((await session.settle()).effect, "unknown");
  g.player.renew(g.token);
  const played = must(await session.settle());
  assert.deepEqual([played.step, await g.balance()], [1n, 90n + played.winMinor]);
});

test("a double click is one spin", async (t) => {
  const g = await guest(t, 100);
  const session = must(await g.player.sit("harbor-lines"));
  const [one, two] = await Promise.all([session.play(spin), session.play(spin)]);
  assert.deepEqual([two.code, await g.balance()], ["step_pending", 90n + must(one).winMinor]);
});

test("a new page goes on with the open round, and the old one follows", async (t) => {
  const g = await guest(t, 100_000);
  assert.ok(must(await g.player.games()).some((game) => game.id === "comet-spins"));
  const old = must(await g.player.sit("comet-spins"));
  must(await old.play({ ...spin, mode: "buy" }));
  const session = must(await g.page().sit("comet-spins"));
  assert.ok(old.openRound);
  assert.deepEqual(session.openRound, old.openRound);
  while (session.openRound) must(await session.play({ action: 1 }));
  must(await session.close());
  assert.equal(session.reveals[0].committedFirst, false);
  assert.equal((await old.play({ action: 1, choice: 1 })).code, "key_reused");
  assert.equal(must(await old.play(spin)).step, 1n);
});

test("another seed than the one committed to is noticed", async (t) => {
  const g = await guest(t, 100);
  const forge = (key) => async (deliver) =>
    new Response((await (await deliver()).text()).replace(new RegExp(`"${key}": ?"\\w{8}`), `"${key}":"00000000`));
  const session = must(await g.player.sit("harbor-lines"));
  must(await session.close());
  must(await session.play(spin));
  g.once.CloseSession = forge("seed");
  must(await session.close());
  assert.deepEqual(
    session.reveals.map((r) => [r.committedFirst, r.matches]),
    [
      [true, true],
      [true, false],
    ],
  );
  g.once.OpenSession = forge("commitment");
  assert.equal((await session.play(spin)).code, "commitment_broken");
});

test("a page that was left open does not show another device's rounds as new ones", async (t) => {
  const g = await guest(t, 1000);
  const [desk, phone] = [must(await g.player.sit("harbor-lines")), must(await g.page().sit("harbor-lines"))];
  const rounds = new Set();
  for (const device of [desk, phone, phone, phone, desk, desk, phone]) rounds.add(must(await device.play(spin)).round);
  assert.equal(rounds.size, 7);
  assert.equal(must(await g.player.wallet()).sessions[0].rounds, 7n);
});

test("a reloaded page can draw the open round", async (t) => {
  const g = await guest(t, 10_000);
  const bought = must(await must(await g.player.sit("ember-vault")).play({ ...spin, mode: "buy" }));
  const { last } = must(await g.page().sit("ember-vault"));
  assert.deepEqual([last.roundOpen, last.presentation], [true, bought.presentation]);
});

test("the minimum spin time is waited out at one node", async (t) => {
  const cycle = (minCycleMs) => operate("SetOperator", { operator: "demo", minCycleMs, reason: "a test" });
  await cycle(700);
  t.after(() => cycle(0));
  const g = await guest(t, 1000);
  const session = must(await g.player.sit("harbor-lines"));
  must(await session.play(spin));
  const asked = [];
  g.always = async (deliver) => {
    const response = await deliver();
    if (response.url.endsWith("/Play")) asked.push(response.url);
    return response;
  };
  must(await session.play(spin));
  assert.ok(new Set(asked).size === 1 && asked.length <= (session.rules ? 3 : 4), String(asked));
});
