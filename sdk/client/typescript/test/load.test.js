// Many players, each with a client of their own, play against nodes of limited capacity in virtual time.
import assert from "node:assert/strict";
import { test } from "node:test";
import { Player } from "../dist/index.js";

const playerCount = 40;
const tickMS = 10;
const spin = { mode: "base", stakeMinor: 10n };
const wallet = { sessions: [{ game: "g", session: "s", nextStep: "1" }] };
const delay = (ms) => new Promise((resolve) => setTimeout(resolve, ms));

/** Replaces the clock, the timers and the random numbers, and returns a function that advances the time. */
function virtualTime(t) {
  const real = [setTimeout, clearTimeout, performance.now, Math.random];
  const install = (functions) => {
    [globalThis.setTimeout, globalThis.clearTimeout, performance.now, Math.random] = functions;
  };
  const due = [];
  let [tick, seed] = [0, 12345];
  const set = (run, ms) => {
    const at = tick + Math.max(1, Math.ceil(ms / tickMS));
    due[at] ??= new Set();
    due[at].add(run);
    return () => due[at].delete(run);
  };
  const random = () => {
    seed = (seed * 48271) % 2147483647;
    return seed / 2147483647;
  };
  // The mocks of node:test record a stack trace for every call, which is too slow here.
  install([set, (cancel) => cancel(), () => tick * tickMS, random]);
  t.after(() => install(real));
  return async (forMS) => {
    for (let ms = 0; ms < forMS; ms += tickMS) {
      for (const run of due[++tick] ?? []) run();
      if (due[tick]?.size) await new Promise(setImmediate);
    }
  };
}

/**
 * Starts the players. A node's region is the first letter of its name, and region "a" is the nearest. A node works
 * through its requests in order, even those that were aborted. A step takes `stepMS`, and a read a tenth of that.
 */
async function workload(t, names, { silent = [], pauseMS = 3000, stepMS = 40 } = {}) {
  const advance = virtualTime(t);
  const nodes = names.map((name) => ({ name, region: name[0], url: `https://${name}.invalid`, freeAtMS: 0 }));
  const w = { nodes, silent, isolated: [], lagMS: 0, stepMS, players: [] };
  let seen;

  async function play() {
    await delay(Math.random() * 20_000);
    const contacted = new Map();
    const fetch = (url, { body, signal }) =>
      new Promise((resolve, reject) => {
        const [{ step, stale }, nowMS] = [JSON.parse(body), performance.now()];
        const node = nodes.find((node) => url.startsWith(node.url));
        seen[step ? "attempts" : "reads"]++;
        if (nowMS - (contacted.get(node) ?? -Infinity) > 40_000) seen.connections++;
        contacted.set(node, nowMS);
        signal.addEventListener("abort", reject);
        if (w.silent.includes(node.name) || (w.isolated.includes(node.name) && !stale)) return;
        node.freeAtMS = Math.max(node.freeAtMS, nowMS) + w.stepMS / (step ? 1 : 10);
        const json = () => ({ position: {}, realityCheck: {}, wallet, step });
        setTimeout(
          () => resolve({ ok: true, json }),
          node.freeAtMS - nowMS + w.lagMS + (node.region === "a" ? 10 : 100),
        );
      });
    const player = new Player({ nodes, wallet: "w", token: "t", fetch });
    w.players.push(player);
    const session = (await player.sit("g")).value;
    while (!w.idle) {
      const [beganMS, node] = [performance.now(), player.node];
      const { effect } = await (session.pending ? session.settle() : session.play(spin));
      const waitMS = performance.now() - beganMS;
      seen[effect === "applied" ? "steps" : "failed"]++;
      seen.longestMS = Math.max(seen.longestMS, waitMS);
      if (waitMS > 500) seen.slow++;
      if (player.node !== node) seen.moves++;
      await delay(pauseMS * (0.5 + Math.random()));
    }
  }

  /** Advances the time, and returns what happened meanwhile. */
  w.run = async (forMS, label) => {
    seen = { steps: 0, failed: 0, attempts: 0, reads: 0, connections: 0, slow: 0, moves: 0, longestMS: 0 };
    await advance(forMS);
    if (label) t.diagnostic(`${label}: ${JSON.stringify(seen)}`);
    return seen;
  };
  w.playersAt = (prefix) => w.players.filter(({ node }) => node.startsWith(prefix)).length;
  for (let i = 0; i < playerCount; i++) void play();
  await w.run(65_000);
  return w;
}

const sixNodes = ["a1", "a2", "b1", "b2", "c1", "c2"];

for (const fault of ["silent", "isolated"]) {
  test(`a region that is ${fault} costs each player one wait, and gets its players back`, async (t) => {
    const w = await workload(t, sixNodes);
    w[fault] = ["a1", "a2"];
    const lost = await w.run(40_000, "lost");
    assert.ok(lost.failed === 0 && lost.slow <= playerCount && lost.longestMS < 1000);
    assert.ok(lost.attempts <= lost.steps + 1.2 * playerCount);
    w[fault] = [];
    await w.run(45_000);
    assert.equal(w.playersAt("a"), playerCount);
  });
}

test("play is normal 2 s after a freeze of all nodes, which opens no connection", async (t) => {
  const w = await workload(t, sixNodes);
  for (const node of w.nodes) node.freeAtMS = performance.now() + 3000;
  const [frozen, after] = [await w.run(5000, "frozen"), await w.run(15_000, "after")];
  assert.ok(frozen.attempts <= frozen.steps + 2 * playerCount);
  assert.deepEqual([frozen.failed, frozen.connections, after.connections, after.slow], [0, 0, 0, 0]);
});

test("lasting slowness adds a tenth to the requests, and no connection", async (t) => {
  const w = await workload(t, sixNodes);
  w.lagMS = 1500;
  const [onset, slow] = [await w.run(10_000), await w.run(45_000, "slow")];
  assert.ok(slow.attempts <= 1.15 * slow.steps);
  assert.deepEqual([onset.connections, slow.connections, slow.failed], [0, 0, 0]);
});

test("overload fails no step, opens no connection, and ends with its cause", async (t) => {
  const w = await workload(t, sixNodes);
  w.stepMS = 400;
  const onset = await w.run(20_000, "onset");
  const slow = await w.run(40_000, "overloaded");
  w.stepMS = 40;
  await w.run(5000);
  const after = await w.run(10_000, "after");
  assert.ok(slow.attempts <= 2 * slow.steps);
  assert.deepEqual([onset.connections, slow.connections, slow.failed, after.slow], [0, 0, 0, 0]);
});

test("an edge that starts later takes its share, and then nobody moves", async (t) => {
  const w = await workload(t, ["a1", "a2", "b1"], { silent: ["a2"], pauseMS: 20_000, stepMS: 1 });
  assert.equal(w.playersAt("a1"), playerCount);
  w.silent = [];
  await w.run(120_000, "added");
  assert.ok(Math.min(w.playersAt("a1"), w.playersAt("a2")) >= playerCount / 3);
  assert.equal((await w.run(360_000)).moves, 0);
});

test("an idle player sends nothing, even to recheck a node", async (t) => {
  const w = await workload(t, sixNodes, { silent: ["a1"], pauseMS: 20_000 });
  w.idle = true;
  await w.run(5000);
  const { attempts, reads } = await w.run(600_000);
  assert.equal(attempts + reads, 0);
});

test("a slow moment does not delay a failover 20 s later", async (t) => {
  const w = await workload(t, sixNodes);
  w.lagMS = 1500;
  await w.run(5000);
  w.lagMS = 0;
  await w.run(20_000);
  w.silent = ["a1", "a2"];
  assert.ok((await w.run(10_000, "lost later")).longestMS < 1000);
});

for (const trips of [
  [80, 130, 210],
  [210, 80, 130],
  [130, 210, 80],
  [280, 230, 210],
]) {
  for (const electionMS of [1000, 1200]) {
    test(`at ${trips} ms, the client picks the nearest node and adds nothing to an election of ${electionMS} ms`, async (t) => {
      const advance = virtualTime(t);
      const nodes = trips.map((tripMS, i) => ({
        name: `n${i}`,
        region: `r${i}`,
        url: `https://n${i}.invalid`,
        tripMS,
      }));
      const [nearest, second] = nodes.toSorted((a, b) => a.tripMS - b.tripMS);
      let [silent, electedAtMS, quorumMS] = [undefined, 0, 130];
      const fetch = async (url, { body, signal }) => {
        const [{ step, stale }, node] = [JSON.parse(body), nodes.find((node) => url.startsWith(node.url))];
        if (node === silent) await new Promise((_, reject) => signal.addEventListener("abort", reject));
        // The nearest node has the slowest handshake, which must not count as its distance.
        node.connected ??= delay(node === nearest ? 900 : 2 * node.tripMS);
        await node.connected;
        // A node holds a call until there is a leader, whose first commit takes two round trips.
        const arrivesAtMS = performance.now() + node.tripMS / 2;
        await delay(node.tripMS + (stale ? 0 : Math.max(electedAtMS + quorumMS - arrivesAtMS, 0) + quorumMS));
        return { ok: true, json: () => ({ position: {}, realityCheck: {}, wallet, step }) };
      };
      const player = new Player({ nodes, wallet: "w", token: "t", fetch });
      const timed = async (call) => {
        const beganMS = performance.now();
        const result = call.then((result) => ({ ...result, tookMS: performance.now() - beganMS }));
        await new Promise(setImmediate);
        await advance(5000);
        assert.equal((await result).effect, "applied");
        return result;
      };
      const session = (await timed(player.sit("g"))).value;
      for (let i = 0; i < 3; i++) await timed(session.play(spin));
      assert.equal(player.node, nearest.name);

      [silent, electedAtMS, quorumMS] = [nearest, performance.now() + electionMS, 210];
      const { tookMS } = await timed(session.play(spin));
      assert.ok(tookMS <= electionMS + 2 * quorumMS + second.tripMS / 2 + tickMS, `${tookMS} ms`);
      assert.equal((await timed(session.play(spin))).tookMS, second.tripMS + quorumMS);
    });
  }
}
