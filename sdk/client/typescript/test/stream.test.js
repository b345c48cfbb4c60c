import assert from "node:assert/strict";
import { test } from "node:test";
import { setImmediate as turn } from "node:timers/promises";
import { Player } from "../dist/index.js";
import { encode, parse, varint } from "../dist/protobuf.js";
import { Stream } from "../dist/stream.js";
import { fromFrame } from "../dist/wire.js";

const nodes = [..."ab"].map((name) => ({ name, url: `https://${name}.invalid`, streamURL: `https://${name}.invalid` }));
const frame = (...bytes) => [0, 0, 0, bytes.length, ...bytes];
const never = new Promise(() => {});
const spin = { mode: "base", stakeMinor: 10n };

/** Fakes WebTransport, and lists the connections. Time stands still. */
function transports(t, ready) {
  const made = [];
  t.mock.timers.enable({ apis: ["setTimeout"] });
  globalThis.WebTransport = class {
    ready = ready;
    closed = never;
    sent = [];
    close = t.mock.fn();
    constructor() {
      made.push(this);
    }
    createBidirectionalStream() {
      const start = (to) => {
        this.push = (...bytes) => to.enqueue(Uint8Array.from(bytes));
        this.push(...frame(0x11, 1, 9, 9, 9));
      };
      const write = (bytes) => this.sent.push([...bytes]);
      return { readable: new ReadableStream({ start }), writable: new WritableStream({ write }) };
    }
  };
  t.after(() => delete globalThis.WebTransport);
  return made;
}

/** A player with an open session. `serve` answers over HTTPS. */
function playerOf(t, serve, count = 1) {
  const wallet = { sessions: [{ game: "g", session: "s", nextStep: "7" }] };
  const fetch = async (url, { body }) => {
    const answer = url.endsWith("/GetWallet") ? { wallet } : serve(JSON.parse(body), url);
    return { ok: true, json: () => ({ position: {}, ...answer }) };
  };
  const player = new Player({ nodes: nodes.slice(0, count), wallet: "w", token: "t", fetch });
  t.after(() => player.close());
  return player;
}

test("protobuf keeps every digit, skips new fields and wraps no number", () => {
  assert.deepEqual(encode("PlayRequest", { wallet: "é", step: 300n }), [10, 2, 195, 169, 24, 172, 2]);
  for (const bad of [{ stakeMinor: 2n ** 64n + 1n }, { stakeMinor: 1 }, { choice: 2 ** 32 }, { choice: 0.5 }])
    assert.equal(encode("PlayRequest", bad), undefined);
  const bytes = Uint8Array.of(125, 1, 2, 3, 4, 122, 1, 8, 32, ...varint(-5), 40, ...varint(2n ** 63n - 1n));
  assert.deepEqual(parse("WalletChange", bytes), { changeMinor: -5n, balanceMinor: 2n ** 63n - 1n });
});

test("a broken answer says nothing about the money", () => {
  for (const ok of [true, false])
    for (const body of [[], [8], [26, 5, 8, 1], [26, ...varint(-2), 8, 1, 120, 0]])
      assert.equal(fromFrame("Play", { ok, body: Uint8Array.from(body) }).effect, "unknown", `${ok} ${body}`);
});

test("answers find their requests, wherever the frames are split", async (t) => {
  const made = transports(t);
  const bytes = [...frame(0x12, 2, 1, 22), ...frame(0x40, 1, 0), ...frame(0x12, 1, 0, 11)];
  for (const at of bytes.keys()) {
    const stream = new Stream(nodes[0], "t");
    await turn();
    const asked = [1, 2].map(() => stream.ask(4, [5], new AbortController().signal));
    made[at].push(...bytes.slice(0, at));
    made[at].push(...bytes.slice(at));
    assert.equal(String((await Promise.all(asked)).map(Object.values)), "true,11,false,22");
    assert.deepEqual(made[at].sent.slice(0, 2), [frame(1, 1, 116), frame(3, 1, 4, 0, 0, 0, 5)]);
  }
});

test("no call waits for a stream that is never ready, and its handshake is not repeated", async (t) => {
  const made = transports(t, never);
  const player = playerOf(t);
  assert.equal((await player.wallet()).effect, "applied");
  t.mock.timers.tick(60_000);
  await player.wallet();
  assert.deepEqual([made.length, made[0].close.mock.callCount()], [1, 0]);
});

for (const [count, waitMS] of [
  [1, 1100],
  [2, 500],
]) {
  test(`a silent stream to one of ${count} nodes costs one wait, and resumes without a handshake`, async (t) => {
    const made = transports(t);
    let nowMS = 0;
    t.mock.method(performance, "now", () => nowMS);
    t.mock.method(Math, "random", () => 0.5);
    const player = playerOf(t, ({ step }) => ({ step }), count);
    await player.wallet();
    await turn();
    const read = player.wallet();
    for (; !(await Promise.race([read, turn()])); t.mock.timers.tick(100)) nowMS += 100;
    assert.equal(nowMS, waitMS);
    for (let i = 0; i < 3; i++, nowMS += 10_000) {
      await turn();
      assert.equal((await player.wallet()).effect, "applied");
    }
    assert.deepEqual([player.node, player.transport], ["a", "https"]);
    made[0].push(...frame(0x12, 2, 0));
    await turn();
    assert.deepEqual([player.transport, made.length, made[0].close.mock.callCount()], ["webtransport", 1, 0]);
  });
}

for (const [name, bytes] of [
  ["a goaway", frame(0x13, 0)],
  ["silence", []],
  ["an unknown status", frame(0x12, 1, 2, 26, 2, 8, 1)],
  ["the answer of another step", frame(0x12, 1, 0, 26, 0, 40, 8)],
]) {
  test(`after ${name} the same step goes over HTTPS`, async (t) => {
    const made = transports(t);
    const session = (await playerOf(t, ({ step }) => ({ step })).sit("g")).value;
    await turn();
    const played = session.play(spin);
    await turn();
    assert.equal(made[0].sent.length, 2);
    made[0].push(...bytes);
    while (!(await Promise.race([played, turn()]))) t.mock.timers.tick(100);
    assert.equal((await played).value?.step, 7n);
  });
}

test("a new token takes a new stream", async (t) => {
  const made = transports(t);
  const player = playerOf(t);
  for (const token of "tu") {
    player.renew(token);
    await player.wallet();
    await turn();
    assert.equal(player.transport, "webtransport");
  }
  assert.deepEqual(
    made.map(({ sent }) => sent),
    [[frame(1, 1, 116)], [frame(1, 1, 117)]],
  );
  assert.equal(made[0].close.mock.callCount(), 1);
});

test("changes stay with the node that answers, and end with the signal", async (t) => {
  const [seen, stop] = [[], new AbortController()];
  const serve = ({ afterSeq }, url) => {
    seen.push(new URL(url).host[0]);
    if (seen.at(-1) === "a") throw new Error("lost");
    return { changes: [1, 2].map((n) => ({ walletSeq: Number(afterSeq) + n })) };
  };
  for await (const { value } of playerOf(t, serve, 2).changes(0n, stop)) {
    seen.push(value.walletSeq);
    if (value.walletSeq === 3n) stop.abort();
  }
  assert.equal(seen.join(""), "ab12b3");
});

for (const [code, expected] of [
  ["draining", "abcd"],
  ["no_leader", "abcd"],
  ["overloaded", "abca"],
]) {
  test(`after ${code}, changes are requested from the nodes ${expected}`, async (t) => {
    t.mock.timers.enable({ apis: ["setTimeout"] });
    const value = Buffer.from(encode("ErrorDetail", { effect: 2, code })).toString("base64");
    let asked = "";
    const fetch = async (url) => {
      asked += new URL(url).host[0];
      return { ok: false, json: () => ({ details: [{ type: "edgereel.v1.ErrorDetail", value }] }) };
    };
    const listed = [..."abcde"].map((name) => ({ name, region: name, url: `https://${name}.invalid` }));
    const player = new Player({ nodes: listed, wallet: "w", token: "t", fetch });
    t.after(() => player.close());
    void player.changes(0n).next();
    for (; asked.length < 4; t.mock.timers.tick(100)) await turn();
    assert.equal(asked, expected);
  });
}

test("a refused stream is tried less and less often", async (t) => {
  const refusal = Promise.reject(new Error("refused"));
  refusal.catch(() => {});
  const refused = transports(t, refusal);
  let nowMS = 0;
  t.mock.method(performance, "now", () => nowMS);
  t.mock.method(Math, "random", () => 0.5);
  const player = playerOf(t);
  for (; nowMS < 300_000; nowMS += 5000) {
    assert.equal((await player.wallet()).effect, "applied");
    await turn();
  }
  assert.equal(refused.length, 5);
});
