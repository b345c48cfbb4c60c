import assert from "node:assert/strict";
import { test } from "node:test";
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

test("the nearest node comes first, and its standby is in another region", async () => {
  const w = await measured({ c: Infinity, b: 80, a2: 12, a1: 10 });
  assert.equal(w.order(), "a1 b c a2");
  await w.after(1000);
  assert.deepEqual(w.probed, []);
  await w.after(20_000);
  assert.deepEqual(w.probed, ["b"]);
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
    await w.after(300_000);
    assert.equal(w.order(), "a b", `${a} and ${b} ms`);
  }
  await w.after(300_000);
  assert.deepEqual([w.order(), w.order(true)], ["b a", "a b"]);
});

test("a node that fails is tried again ever more seldom", async () => {
  const w = await measured({ a: 10, b: 90 });
  const [a, b] = w.nodes.order();
  for (const seconds of [2, 4, 8, 16, 32, 60, 60]) {
    w.nodes.answered(b, [a]);
    w.nowMS += seconds * 1000 - 1;
    assert.equal(w.order(), "b a");
    w.nowMS++;
    assert.equal(w.order(), "a b");
  }
});
