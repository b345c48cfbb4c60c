import assert from "node:assert/strict";
import { test } from "node:test";
import { load } from "./load.js";

const { readRound } = await load("screen/presentation");
const stepOf = (record, more) => ({ presentation: Buffer.from(JSON.stringify(record)), winMinor: 0n, ...more });
const gridOf = (text) => text.split("|").map((reel) => reel.split(" "));
const winsOf = (game, record, more) =>
  readRound(game, [stepOf(record, more)]).screens[0].wins.map((w) => `${w.symbol} ${w.amount}: ${w.cells.join(" ")}`);

test("a ways win includes its wilds, and scatters pay on their own", () => {
  const grid = gridOf("kite moth|moth kite|beacon leaf|reed moth|kite beacon");
  const record = { grid, wins: [{ symbol: "kite", count: 3, ways: 1, win: "6" }], scatter_win: "20" };
  assert.deepEqual(winsOf("lantern-ways-94", record), ["kite 6: 0,0 1,1 2,0", "moth 20: 0,1 1,0 3,1"]);
  assert.equal(winsOf("lantern-ways", { ...record, feature: "expanded" })[0], "kite 6: 0,0 1,1 2,0 2,1");
  assert.deepEqual(winsOf("other", record), ["kite 6: 0,0 1,1", "scatter 20: "]);
  const named = { ...record, wild_symbols: ["beacon"], scatter_symbols: ["moth"] };
  assert.deepEqual(winsOf("other", named), winsOf("lantern-ways", record));
});

test("a win is scaled to the stake, and a malformed one shows no amount", () => {
  const wins = ["50", "-5", "1.5", {}, 1e30].map((win) => ({ symbol: "a", rows: [0, 9, 0], win }));
  assert.deepEqual(winsOf("other", { grid: gridOf("a|a"), wins }, { unitStake: 100n, stakeMinor: 20n }), [
    "a 10: 0,0",
    ...Array(4).fill("a undefined: 0,0"),
  ]);
});

test("a gamble shows what is at risk, over the reels that led to it", async () => {
  const { outcomeOf } = await load("play/outcome");
  const steps = [{ grid: [["a"]], at_risk: "50" }, { at_risk: "100" }].map((record) => stepOf(record));
  const { atRisk, screens } = readRound("ladder", steps);
  assert.deepEqual(screens[0].grid, [["a"]]);
  const outcome = (roundWinMinor) => outcomeOf({ roundOpen: true, roundWinMinor }, 10n, String, atRisk);
  assert.deepEqual([outcome(0n), outcome(5n).text], [{ won: false, text: "100 at risk" }, "100 at risk, 5 is yours"]);
});

test("neither a jackpot nor the prize for a full vault is spread over held symbols", () => {
  const jackpot = { prizeMinor: 5000n };
  const vault = (text, fields) => stepOf({ grid: gridOf(text), feature: "vault", ...fields }, { jackpot });
  const steps = [vault("ember|empty", { win: "10" }), vault("ember|ember", { win: "380", plan: "steady", full: true })];
  const { screens, extraPrize } = readRound("ember-vault", steps, String);
  assert.deepEqual([[...screens[0].captions.values()], extraPrize], [["10", "30"], 350n]);
});

test("a pot climbs to its committed amount, and falls at once", async () => {
  const ticker = new (await load("play/ticker")).Ticker(100n);
  const committed = [200n, 200n, 200n, 200n, 400n, 300n, 50n];
  assert.equal(String(committed.map((amount, i) => ticker.shown(amount, 2500 * i))), "100,150,200,200,200,300,50");
});

test("a cluster has its own cells, and each screen of a tumble its own multipliers", () => {
  const wins = [{ symbol: "a", count: 2, cells: JSON.parse('[[0,0],[1,0],[0,2],["1",1],7]'), win: "5" }];
  const grid = gridOf("a b|wild b a");
  const record = {
    grid,
    multipliers: [[1, 0, 3]],
    falls: [
      {
        grid,
        multipliers: [
          [1, 1, 3],
          [9, 9, 2],
        ],
      },
    ],
    wins,
  };
  assert.deepEqual(winsOf("other", record), ["a 5: 0,0 1,0"]);
  const { screens } = readRound("other", [stepOf(record)]);
  assert.deepEqual(
    screens.map(({ multipliers }) => String([...multipliers])),
    ["1,0,×3", "1,1,×3"],
  );
});
