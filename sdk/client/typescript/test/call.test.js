import assert from "node:assert/strict";
import { test } from "node:test";
import { setImmediate as turn } from "node:timers/promises";
import { call } from "../dist/call.js";
import { Nodes } from "../dist/nodes.js";
import { within } from "../dist/time.js";

const ok = { effect: "applied" };
const lost = { effect: "unknown", code: "no_answer" };
const busy = { effect: "not_applied_retryable", code: "overloaded" };
const tooFast = { effect: "not_applied_retryable", code: "too_fast" };
const poor = { effect: "not_applied", code: "insufficient_funds" };
const final = { effect: "not_applied", code: "session_expired" };
const late = (result) => ({ ...result, afterMS: 700 });
const silent = { ...lost, afterMS: 60_000 };

// Each case has the answers in the order of the attempts; the last one repeats.
for (const [name, answers, effect, asked, options] of [
  ["one refusal is final", [poor], "not_applied", "a"],
  ["so is one behind other refusals", [busy, poor], "not_applied", "ab"],
  ["a refusal does not speak for a lost copy", [lost, poor], "unknown", "ab"],
  ["nor for one on its way", [silent, poor], "unknown", "ab"],
  ["nor for one of an earlier call", [poor], "unknown", "a", { unsure: true }],
  ["unless its code is final", [lost, final], "not_applied", "ab"],
  ["a late copy speaks for itself", [late(poor), poor], "not_applied", "ab"],
  ["a late success counts", [late(ok), poor], "applied", "ab"],
  ["nodes are asked in turn", [lost, busy, lost, ok], "applied", "abca"],
  ["a silent node has one copy", [silent], "unknown", "abc"],
  ["an old key is not asked for again", [{ effect: "unknown", code: "already_decided" }], "unknown", "a"],
  ["the wait that a node asks for is kept", [{ ...busy, retryAfterMS: 1500 }], "not_applied_retryable", "aa"],
  ["a busy node is left only after three attempts", [{ ...busy, retryAfterMS: 500 }], "not_applied_retryable", "aaab"],
  ["one lost copy leaves the call unknown", [lost, { ...busy, retryAfterMS: 5000 }], "unknown", "ab"],
  [
    "the minimum spin time is waited out at one node",
    [{ ...tooFast, retryAfterMS: 1500 }],
    "not_applied_retryable",
    "aa",
  ],
  ["even if that node asks for too short a wait", [{ ...tooFast, retryAfterMS: 50 }], "not_applied_retryable", "aaaaa"],
  ["a read is never unknown", [silent], "not_applied_retryable", "abc", { reads: true }],
]) {
  test(name, async (t) => {
    t.mock.timers.enable({ apis: ["setTimeout"] });
    const nodes = new Nodes(
      [..."abc"].map((name) => ({ name, region: name })),
      undefined,
      () => 0,
    );
    let sent = "";
    const send = (node) => {
      const answer = answers[sent.length] ?? answers.at(-1);
      sent += node.name;
      return new Promise((resolve) => setTimeout(resolve, answer.afterMS ?? 10, answer));
    };
    const result = within(2000, [], (signal) => call(nodes, { send, patienceMS: 500, ...options }, signal));
    for (let ms = 0; ms <= 2000; ms += 10) {
      await new Promise(setImmediate);
      t.mock.timers.tick(10);
    }
    assert.deepEqual([(await result).effect, sent], [effect, asked]);
  });
}

/** Returns a function that makes a call to six nodes in three regions, and lists its attempts as "node@time". */
function caller(t, roundTripMS = Infinity) {
  t.mock.timers.enable({ apis: ["setTimeout", "Date"] });
  t.mock.method(performance, "now", () => Date.now());
  t.mock.method(Math, "random", () => 0.5);
  const listed = [..."abcABC"].map((name) => ({ name, region: name.toLowerCase() }));
  const nodes = new Nodes(listed, undefined, () => 0);
  for (const node of nodes.order()) node.roundTripMS = roundTripMS;
  return async (respond, budgetMS = 6000) => {
    const [sent, beganMS] = [[], Date.now()];
    const send = async ({ name }) => {
      sent.push(`${name}@${Date.now() - beganMS}`);
      return respond(name) ?? new Promise(() => {});
    };
    const result = within(budgetMS, [], (signal) => call(nodes, { send, patienceMS: 500 }, signal));
    while (!(await Promise.race([result, turn()]))) t.mock.timers.tick(10);
    return sent.join(" ");
  };
}

test("hedges go only to standbys, and wait longer once the budget is spent", async (t) => {
  const attempts = caller(t);
  assert.equal(await attempts(() => {}), "a@0 b@500 c@1000");
  assert.equal(await attempts(() => {}), "a@0 b@2500 c@5000");
  for (let i = 0; i < 2; i++) await attempts(() => ok);
  assert.equal(await attempts(() => {}), "a@0 b@500 c@3000");
});

test("a quick call corrects a round trip that was measured at a busy moment", async (t) => {
  const attempts = caller(t, 600);
  assert.equal(await attempts(() => {}, 2000), "a@0 b@1800");
  await attempts(() => ok);
  assert.equal(await attempts(() => {}, 2000), "a@0 b@500");
});

test("the retry of a failed hedge is free", async (t) => {
  const attempts = caller(t);
  assert.equal(await attempts((name) => ({ b: busy })[name], 900), "a@0 b@500 c@500");
  assert.equal(await attempts(() => {}, 900), "a@0 b@500");
});

test("retries slow down, and reach further nodes only if the standbys are unreachable", async (t) => {
  const attempts = caller(t);
  const refused = await attempts(() => busy, 15_000);
  assert.doesNotMatch(refused, /[ABC]/);
  assert.ok(refused.split(" ").length <= 45, refused);
  assert.match(await attempts((name) => (name === "A" ? ok : lost)), /A@0$/);
});

test("a hedge that helped is refunded", async (t) => {
  const attempts = caller(t);
  for (let i = 0; i < 6; i++) {
    let sent = 0;
    assert.match(await attempts(() => (sent++ > 0 ? ok : undefined)), /^.@0 .@500$/);
  }
});

for (const code of ["draining", "not_here", "unavailable"]) {
  test(`${code} leads at once to further nodes, and to suspect ones`, async (t) => {
    const attempts = caller(t);
    const only = (healthy) => (name) => (name === healthy ? ok : { ...busy, code });
    assert.match(await attempts(only("A")), /A@0$/);
    assert.match(await attempts(only("b")), /b@0$/);
  });
}

for (const [code, effect] of [
  ["not_here", "not_applied_retryable"],
  ["unresolved", "unknown"],
]) {
  test(`${code} leads straight to the nodes that it names, where later calls start`, async (t) => {
    const attempts = caller(t);
    const cutOff = (name) => ("cC".includes(name) ? ok : { code, effect, nodes: ["c", "C", "unlisted"] });
    assert.equal(await attempts(cutOff), "a@0 c@0");
    assert.equal(await attempts(cutOff), "c@0");
  });
}

test("a call goes on if the named nodes are unreachable or unknown", async (t) => {
  const attempts = caller(t);
  const redirect = (nodes) => ({ ...busy, code: "not_here", nodes });
  assert.match(await attempts((name) => ({ a: redirect(["unlisted"]) })[name] ?? ok), /^a@0 b@0$/);
  assert.match(await attempts((name) => ({ b: redirect(["C"]), C: lost })[name] ?? ok), /^b@0 C@.* c@\d+$/);
});
