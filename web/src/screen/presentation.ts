// Parses a presentation record (games/README.md).

import { type Amount, scaleAmount } from "@edgereel/client/page";
import { expand as lanternWildReel } from "../../../games/lantern-ways/design.json";
import { embersOf, fullVaultXOf, isVault, valueEmbers } from "./ember-vault";
import { countOf, type Fields, fieldsOf, listOf, wordOf } from "./fields";
import { familyOf, type Roles, rolesOf } from "./symbols";
import { type Grid, readMarks, readWin, type Win } from "./wins";

export interface Screen {
  grid: Grid;
  wins: Win[];
  roles: Roles;
  /** The reel that is wild as a whole. */
  wildReel?: number;
  /** The values of money symbols, keyed by "reel,row". */
  values?: Map<string, Amount>;
  /** The multipliers of symbols, such as "×3", with the same keys. */
  multipliers?: Map<string, string>;
  /** The keys of the cells that stay in place during the next step. */
  held?: Set<string>;
  /** The number of ways to win, or 0. */
  ways?: number;
  /** The reels whose row 0 is one sideways reel. */
  topReel?: [first: number, last: number] | undefined;
}

export interface Meter {
  name: string;
  value: number;
  /** It is 0 if the meter has no maximum. */
  max: number;
}

export interface Presentation {
  screens: Screen[];
  /** The game's own name for the active feature. */
  feature: string;
  meters: Meter[];
  counter?: { of: "freeSpinsLeft" | "respinsLeft"; left: number } | undefined;
  multiplier?: number;
  /** The amount, or the range of free spins, that a gamble would put at risk. */
  atRisk?: Amount | undefined;
  spinsAtRisk?: string | undefined;
  /** Whether the game's maximum win has cut the listed wins. */
  limited?: boolean;
  /** In Ember Vault's feature: the step's win, and the multiple of the stake in it that a full vault has paid. */
  vault?: { win: Amount | undefined; fullX: number } | undefined;
  /** That prize. Only `readRound` knows it. */
  extraPrize?: Amount | undefined;
  /** The raw record, which is shown if the game has no grid. */
  text: string;
}

interface Scale {
  readonly unitStake?: bigint;
  readonly stakeMinor?: bigint;
}

function amountIn(value: unknown, { unitStake = 0n, stakeMinor = 0n }: Scale): Amount | undefined {
  return (/^\d{1,19}$/.test(wordOf(value)) && scaleAmount(wordOf(value), { unitStake, stakeMinor })) || undefined;
}

function readTopReel(grid: Grid, field: unknown): Screen["topReel"] {
  const [first, last] = listOf(field, 2);
  if (typeof first !== "number" || typeof last !== "number" || first > last || !grid[first] || !grid[last]) return;
  return grid.slice(first, last + 1).every(({ length }) => length > 0) ? [first, last] : undefined;
}

function readMeters(field: unknown): Meter[] {
  return listOf(field, 6)
    .map(fieldsOf)
    .filter(({ name, value }) => wordOf(name) && (value === 0 || countOf(value)))
    .map(({ name, value, max }) => ({ name: wordOf(name), value: countOf(value), max: countOf(max) }));
}

function readScreens(game: string, record: Fields, scale: Scale): Screen[] {
  const listed = listOf(record.wins ?? record.lines, 400).map(fieldsOf);
  const roles = rolesOf(game, record);
  const wildReel = familyOf(game) === "lantern-ways" && record.feature === "expanded" ? lanternWildReel : undefined;
  return [record, ...listOf(record.falls, 30).map(fieldsOf)].map((fields, i) => {
    const grid = listOf(fields.grid, 32).map((reel) => (Array.isArray(reel) ? listOf(reel, 32) : [reel]).map(wordOf));
    const wins = listed.filter((win) => (win.tumble ?? 1) === i + 1);
    if (i === 0 && amountIn(record.scatter_win, scale)) {
      const scatters = grid.flat().filter((symbol) => roles.get(symbol) === "scatter");
      wins.push({ symbol: scatters[0] ?? "scatter", count: scatters.length, win: record.scatter_win });
    }
    const multipliers = readMarks(grid, fields.multipliers, (value) => countOf(value) > 1 && `×${countOf(value)}`);
    const values = readMarks(grid, fields.values, (value) => amountIn(value, scale));
    const held = isVault(game, record) ? embersOf(grid) : new Set(readMarks(grid, record.held, () => true).keys());
    const [ways, topReel] = [Math.floor(countOf(fields.ways)), readTopReel(grid, record.top_reel)];
    const screen = { grid, roles, wildReel, multipliers, values, held, ways, topReel };
    return { ...screen, wins: wins.map((win) => readWin(game, screen, win, amountIn(win.win, scale))) };
  });
}

export function readPresentation(game: string, bytes: Uint8Array, scale: Scale = {}): Presentation {
  const text = new TextDecoder().decode(bytes);
  let record: Fields;
  try {
    record = fieldsOf(JSON.parse(text));
  } catch {
    return { screens: [], feature: "", meters: [], text };
  }
  const counter = <T extends string>(n: unknown, of: T) =>
    typeof n === "number" && n > 0 ? { of, left: n } : undefined;
  // Storm Peak gambles free spins, and lists the spins of each plan in the feature's name.
  const plans = game === "storm-peak" ? wordOf(record.feature).match(/\d+/g)?.map(Number) : undefined;
  return {
    screens: readScreens(game, record, scale).filter(({ grid }) => grid.flat().length > 0),
    feature: wordOf(record.feature),
    meters: readMeters(record.meters),
    counter: counter(record.free_spins_left, "freeSpinsLeft") ?? counter(record.respins_left, "respinsLeft"),
    multiplier: countOf(record.multiplier),
    atRisk: amountIn(record.at_risk, scale),
    spinsAtRisk: plans && `${Math.min(...plans)}–${Math.max(...plans)}`,
    limited: record.limit_reached === true,
    vault: isVault(game, record) ? { win: amountIn(record.win, scale), fullX: fullVaultXOf(record) } : undefined,
    text,
  };
}

/** The part of a step's response that is needed to draw it. */
export interface ShownStep extends Scale {
  readonly presentation: Uint8Array;
}

/** Returns the presentation of the last of a round's steps. `whole` says that they begin with the first one. */
export function readRound(game: string, steps: readonly ShownStep[], whole = false): Presentation {
  const read = (step?: ShownStep) => readPresentation(game, step?.presentation ?? new Uint8Array(), step);
  const shown = read(steps.at(-1));
  const unitStake = steps.at(-1)?.unitStake;
  if (unitStake && shown.text) shown.text = `Amounts are for a bet of ${unitStake}.\n${shown.text}`;
  const [screen] = shown.screens;
  if (!screen && (shown.atRisk || read(steps.at(-2)).atRisk)) {
    // A gamble without a grid of its own keeps the reels that led to it.
    const kept = steps.flatMap((step) => read(step).screens).at(-1);
    return { ...shown, screens: kept ? [{ ...kept, wins: [] }] : [] };
  }
  if (!screen || !shown.vault || !whole) return shown;
  const { values, extraPrize } = valueEmbers(steps.map(read));
  return { ...shown, screens: [{ ...screen, values }], extraPrize };
}
