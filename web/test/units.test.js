import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { buildSync } from "esbuild";

function load(path) {
  const [{ contents }] = buildSync({
    entryPoints: [`src/${path}.ts`],
    bundle: true,
    format: "esm",
    write: false,
  }).outputFiles;
  return import(`data:text/javascript;base64,${Buffer.from(contents).toString("base64")}`);
}
const euro = { currency: "EUR", exponent: 2 };

test("draws are those of the published vectors", async () => {
  const { Draws } = await load("verify/draws");
  const text = readFileSync("../gamelogic/testdata/draws-v1.json", "utf8").replace(
    /("(?:round_id|step_nonce)": )(\d+)/g,
    '$1"$2"',
  );
  for (const v of JSON.parse(text)) {
    const [seed, clientSeed, module] = [v.seed, v.client_seed, v.module].map((hex) => Buffer.from(hex, "hex"));
    const draws = await Draws.of({ seed, clientSeed, module, round: BigInt(v.round_id), nonce: BigInt(v.step_nonce) });
    assert.deepEqual(
      v.bounds.map((bound) => draws.draw(bound)),
      v.values,
    );
    assert.equal(await draws.digest(), v.draws_digest);
  }
});

test("a return up to the cost is not celebrated", async () => {
  const { outcomeOf } = await load("play/outcome");
  assert.deepEqual(
    [0n, 4n, 10n, 11n].map((roundWinMinor) => outcomeOf({ roundWinMinor }, 10n, euro)),
    [
      { won: false, text: "No win" },
      { won: false, text: "0.04 EUR of 0.10 EUR came back" },
      { won: false, text: "0.10 EUR of 0.10 EUR came back" },
      { won: true, text: "Won 0.11 EUR" },
    ],
  );
});

test("a round keeps its own cost and session", async () => {
  const { Seat } = await load("play/seat");
  const seat = new Seat({ changes: () => [] }, { walletSeq: 0n });
  const shown = [];
  const step = (round, costMinor) => {
    const value = { round, costMinor, position: {} };
    const session = { id: "s", play: () => ({ effect: "applied", value }) };
    return seat.step(session, {}, 10n, (_, roundCostMinor) => {
      shown.push(roundCostMinor);
      session.id = "opened while the reels turned";
    });
  };
  await step("begun before a reload", 0n);
  await step("dearer than the lobby said", 20n);
  await step("dearer than the lobby said", 0n);
  assert.deepEqual(shown, [10n, 20n, 20n]);
  assert.equal(String(seat.rounds.map((round) => [round.costMinor, round.sessionID])), "20,s,10,s");
});

test("amounts keep every digit", async () => {
  const { amount } = await load("common/format");
  assert.deepEqual(
    [amount("-5", euro), amount(2n ** 63n - 1n, euro), amount("7", { exponent: 0 })],
    ["−0.05", "92,233,720,368,547,758.07", "7"],
  );
});

test("a presentation may be anything", async () => {
  const { readPresentation } = await load("play/presentation");
  const read = (text) => readPresentation("harbor-lines", Buffer.from(text)).screens;
  for (const text of ["", "null", "7", '{"grid":7,"lines":[null],"falls":[null]}', '{"grid":[[]]}'])
    assert.deepEqual(read(text), []);
  assert.equal(String(read('{"grid":[["a"]],"lines":[{"line":4,"count":3}]}')[0].wins[0].cells), "0,0,1,1,2,2");
});

test("rates and quantiles survive a node's restart", async () => {
  const { rates, quantileMS, total } = await load("console/metrics");
  const at = (timeMs, ...counts) => [
    {
      node: "a",
      timeMs,
      metrics: [{ name: "edgereel_h", labels: {}, value: counts[1], boundsX1000000: [1000, 2000], counts }],
    },
  ];
  assert.equal(quantileMS(rates(at(0, 50, 50), at(2000, 50, 60), "h"), 0.5), 1.5);
  assert.equal(total(rates(at(0, 50, 50), at(2000, 4, 4), "h")), 2);
});
