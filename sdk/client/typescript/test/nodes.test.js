import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";
import { test } from "node:test";
import { call } from "../dist/call.js";
import { regionMap } from "../dist/index.js";
import { Nodes } from "../dist/nodes.js";

// A node's region is the first letter of its name.
async function measured(trips) {
  const w = { trips, nowMS: 0, probed: [] };
  const probe = async ({ name }) => {
    w.probed.push(name);
    return trips[name];
  };
  w.nodes = new Nodes(
    Object.keys(trips).map((name) => ({ name, region: name[0] })),
    probe,
    () => w.nowMS,
  );
  for (const [rank, node] of w.nodes.order().entries()) node.rank = rank;
  w.order = (inRound) =>
    w.nodes
      .order(inRound)
      .map((node) => node.name)
      .join(" ");
  w.after = (ms) => {
    w.nowMS += ms;
    w.probed = [];
    return w.nodes.tend();
  };
  await w.after(0);
  return w;
}

test("the nearest node comes first, and its standbys are in two other regions", async () => {
  const w = await measured({ d: 120, c: 100, b2: 95, b1: 80, a2: 22, a1: 10 });
  assert.equal(w.order(), "a1 b1 c a2 b2 d");
  await w.after(1000);
  assert.deepEqual(w.probed, []);
  await w.after(24_000);
  assert.deepEqual(w.probed, ["c", "b1"]);
});

test("the standbys stay in the player's area", async () => {
  const w = await measured({ x: 130, y: 140, z: 150, u: 80, v: 90, w: 100, c: 25, b: 15, a: 2 });
  assert.match(w.order(), /^a b c /);
  await w.after(25_000);
  assert.deepEqual(w.probed.toSorted(), ["b", "c"]);
});

test("a player moves to the wallet's leader in the same region, after the round", async () => {
  const w = await measured({ a1: 10, a2: 12, a3: 40, b: 15 });
  const committedBy = (node, reads = false) => {
    const send = async () => ({ effect: "applied", value: { position: { node } } });
    return call(w.nodes, { send, reads, patienceMS: 1000 }, new AbortController().signal);
  };
  await committedBy("a2", true);
  assert.match(w.order(), /^a1/);
  await committedBy("a2");
  assert.match(w.order(true), /^a1/);
  assert.match(w.order(), /^a2/);
  const [leader, standby] = w.nodes.order();
  w.nodes.answered(standby, [leader]);
  assert.match(w.order(), /^b/);
  await w.after(2400);
  assert.match(w.order(), /^a2/);
  for (const elsewhere of ["a3", "b", "unlisted"]) {
    await committedBy(elsewhere);
    assert.match(w.order(), /^a1/);
  }
});

test("a player moves to a node that is clearly nearer twice in a row, after the round", async () => {
  const w = await measured({ a: 60, b: 90 });
  w.nodes.answered(w.nodes.order()[0], []);
  for (const [a, b] of [
    [60, 45],
    [60, 45],
    [9, 1],
    [9, 1],
    [60, 20],
    [60, 90],
    [60, 20],
  ]) {
    Object.assign(w.trips, { a, b });
    await w.after(360_000);
    assert.equal(w.order(), "a b", `${a} and ${b} ms`);
  }
  await w.after(360_000);
  assert.deepEqual([w.order(), w.order(true)], ["b a", "a b"]);
});

test("a node that fails is rechecked with backoff, and is not used until it responds", async (t) => {
  t.mock.method(Math, "random", () => 0.5);
  const w = await measured({ a: 10, b: 90 });
  const [a, b] = w.nodes.order();
  w.trips.a = Infinity;
  w.nodes.answered(b, [a]);
  for (const seconds of [2, 4, 8, 16, 32, 60, 60]) {
    await w.after(seconds * 1000 - 1);
    assert.deepEqual(w.probed, []);
    await w.after(1);
    assert.deepEqual([w.probed, w.order()], [["a"], "b a"]);
  }
  w.trips.a = 10;
  await w.after(60_000);
  assert.equal(w.order(), "a b");
});

test("a player returns to another node of the region once the first is known to be down", async () => {
  const w = await measured({ a1: 10, a2: 12, b: 90 });
  const [a1, b] = w.nodes.order();
  w.trips.a1 = Infinity;
  w.nodes.answered(b, [a1]);
  await w.after(30_000);
  assert.deepEqual([w.probed, w.order()], [["a1"], "b a1 a2"]);
  await w.after(1);
  assert.equal(w.order(), "a2 b a1");
});

const listed = [{ name: "a", region: "eu", url: "https://a.example", streamURL: "https://a.example/play" }];
const tells = (nodes) => (request, response) =>
  response.end(request.url === "/nodes.json" ? JSON.stringify({ cluster: "c", nodes }) : "a page");
// A dead address keeps its port, so that no other program can take it meanwhile.
const dead = (request) => request.socket.resetAndDestroy();

/** Serves a loopback address. `asked` gives the first request and its response. */
async function address(t, handle = () => {}) {
  const server = createServer(handle).listen(0, "127.0.0.1");
  t.after(() => server.close().closeAllConnections());
  await once(server, "listening");
  return { url: `http://127.0.0.1:${server.address().port}`, asked: once(server, "request") };
}

test("the region map comes from the live address, wherever it stands in the list", async (t) => {
  const [down, live] = [await address(t, dead), await address(t, tells(listed))];
  assert.deepEqual(await regionMap([down.url, live.url]), listed);
  assert.deepEqual(await regionMap([`${live.url}/console`, down.url]), listed);
});

test("an answer without nodes is no region map", async (t) => {
  const failing = (_, response) => response.writeHead(502).end("Bad Gateway");
  for (const handle of [dead, failing, tells(null), tells([]), tells("abc")]) {
    await assert.rejects(regionMap([(await address(t, handle)).url]), AggregateError);
  }
});

test("a silent address is let go when another has answered", { timeout: 10_000 }, async (t) => {
  const silent = await address(t);
  const dropped = silent.asked.then(([, response]) => once(response, "close"));
  const live = await address(t, (...call) => silent.asked.then(() => tells(listed)(...call)));
  assert.deepEqual(await regionMap([silent.url, live.url]), listed);
  await dropped;
});

for (const when of ["the caller aborts", "15 s have passed"]) {
  test(`the wait for a silent address ends when ${when}`, { timeout: 10_000 }, async (t) => {
    const [silent, caller] = [await address(t), new AbortController()];
    t.mock.timers.enable({ apis: ["setTimeout"] });
    const read = regionMap([silent.url], caller.signal);
    await silent.asked;
    if (when === "the caller aborts") caller.abort();
    else t.mock.timers.tick(15_000);
    await assert.rejects(read, AggregateError);
  });
}
