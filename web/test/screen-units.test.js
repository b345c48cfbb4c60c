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
  const { screens, extraPrize } = readRound("ember-vault", steps, true);
  assert.deepEqual([[...screens[0].values.values()], extraPrize], [[10n, 30n], 350n]);
  const [other] = readRound("other", steps, true).screens;
  assert.deepEqual([screens[0].held.size, other.held.size, other.values.size], [2, 0, 0]);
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

test("values are amounts at the round's stake, and a screen reader hears every mark", async () => {
  const { describe } = await load("screen/describe");
  const grid = gridOf("coin a|b coin");
  const marks = JSON.parse('{"values":[[0,0,"50"],[1,1,"2500"]],"held":[[1,1]],"multipliers":[[1,1,2]],"ways":117649}');
  const record = { grid, ...marks, falls: [{ grid, values: [[1, 1, "100"]], ways: 1 }] };
  const { screens } = readRound("other", [stepOf(record, { unitStake: 100n, stakeMinor: 20n })]);
  assert.deepEqual(
    screens.map((screen) => describe(screen, { money: (minor) => `${minor}c`, names: new Map([["coin", "koin"]]) })),
    [
      "Reel 1: koin 10c, a. Reel 2: b, koin 500c ×2 (held). 117,649 ways.",
      "Reel 1: koin, a. Reel 2: b, koin 20c (held). 1 way.",
    ],
  );
});

test("a sideways reel is one straight row above reels of any length", async () => {
  const [{ bandsOf, placeOf, rowsOf }, { describe }] = [await load("screen/bands"), await load("screen/describe")];
  const [screen] = readRound("other", [stepOf({ grid: gridOf("a b c|x a|y a b c|a"), top_reel: [1, 2] })]).screens;
  const rows = screen.grid.map((symbols, reel) => symbols.map((_, row) => placeOf(screen, [reel, row])[1]).join(" "));
  assert.deepEqual([rowsOf(screen), rows.join("|")], [4, "1 2 3|0 2|0 1 2 3|2"]);
  assert.equal(bandsOf(screen).at(-1).cells.join(" "), "2,0 1,0");
  assert.match(describe(screen, {}), /Reel 2: a\. Reel 3: a, b, c\. Reel 4: a\. Top reel, above reels 2 to 3: x, y\.$/);
});

test("fields of another shape are ignored", () => {
  const shapes = JSON.parse(
    '[null,true,"x",-3,{"a":1},[],[null],[1,0],[0,2],[0.5,1],["0","1"],[[9,9,"5"]],[["length",0,"5"]],[{"name":"a"}],[{"value":1}]]',
  );
  for (const shape of shapes) {
    const record = { grid: gridOf("a|b"), values: shape, held: shape, meters: shape, top_reel: shape, ways: shape };
    const { screens, meters } = readRound("other", [stepOf(record)]);
    const { values, held, ways, topReel } = screens[0];
    assert.deepEqual([values.size, held.size, ways, topReel, meters], [0, 0, 0, undefined, []], JSON.stringify(shape));
  }
});

test("an amount gets narrower without changing its value", async () => {
  const { amountLinesOf } = await load("screen/amount-lines");
  for (const [text, narrowest] of [
    ["€0.50", "€0.50"],
    ["€0.005", "€0.005"],
    ["€1,000.00", "€1,000"],
    ["¥1,000", "¥1,000"],
    ["₹1,00,000.50", "₹1,00,000.50"],
    ["1.000,00 €", "1.000 €"],
    ["Rp 12.500.000,00", "Rp|12.500.000"],
    ["0.00100000 BTC", "BTC|0.00100000"],
  ])
    assert.equal(amountLinesOf(text).at(-1).join("|"), narrowest);
});
