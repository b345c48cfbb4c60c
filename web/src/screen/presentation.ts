// Parses a presentation record (games/README.md).

import { type Amount, amountOf, fractionsOf, scaleAmount } from "@edgereel/client/page";
import { lock_pays_x as emberX, plans as vaultPlans } from "../../../games/ember-vault/design.json";
import { expand as lanternWildReel } from "../../../games/lantern-ways/design.json";
import { countOf, type Fields, fieldsOf, listOf, wordOf } from "./fields";
import { familyOf, type Roles, rolesOf } from "./symbols";
import { type Cell, cellsOf, type Grid, readCells, readWin, type Win } from "./wins";

export interface Screen {
  grid: Grid;
  wins: Win[];
  roles: Roles;
  /** The reel that is wild as a whole. */
  wildReel?: number;
  /** The values of held symbols, keyed by "reel,row". */
  captions?: Map<string, string>;
  /** The multipliers of symbols, such as "×3", with the same keys. */
  multipliers?: Map<string, string>;
}

export interface Presentation {
  screens: Screen[];
  /** The status of a bonus feature, such as "7 free spins left". */
  feature: string;
  /** The count in `feature`, for a page that translates it. */
  counter?: { of: "freeSpinsLeft" | "respinsLeft"; left: number } | undefined;
  multiplier?: number;
  /** The amount, or the range of free spins, that a gamble would put at risk. */
  atRisk?: Amount | undefined;
  spinsAtRisk?: string | undefined;
  /** Whether the game's maximum win has cut the listed wins. */
  limited?: boolean;
  /** Whether the screen holds symbols whose values were won in earlier steps. */
  holds: boolean;
  /** The step's win, and the multiple of the stake in it that a full vault has paid. */
  win?: Amount | undefined;
  fullVaultX?: number | undefined;
  /** That prize. Only `readRound` knows it. */
  extraPrize?: Amount;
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
    const marked = readCells(grid, fields.multipliers).filter(([, , value]) => value > 1);
    const multipliers = new Map(marked.map(([reel, row, value]) => [`${reel},${row}`, `×${value}`]));
    const screen = { grid, roles, wildReel, multipliers };
    return { ...screen, wins: wins.map((win) => readWin(game, screen, win, amountIn(win.win, scale))) };
  });
}

export function readPresentation(game: string, bytes: Uint8Array, scale: Scale = {}): Presentation {
  const text = new TextDecoder().decode(bytes);
  let record: Fields;
  try {
    record = fieldsOf(JSON.parse(text));
  } catch {
    return { screens: [], feature: "", holds: false, text };
  }
  const left = (n: unknown, what: string) =>
    typeof n === "number" && n > 0 ? `${n} ${what}${n > 1 ? "s" : ""} left` : "";
  const counter = <T extends string>(n: unknown, of: T) =>
    typeof n === "number" && n > 0 ? { of, left: n } : undefined;
  const feature =
    left(record.free_spins_left, "free spin") || left(record.respins_left, "respin") || wordOf(record.feature);
  // Storm Peak gambles free spins, and lists the spins of each plan in the feature's name.
  const plans = game === "storm-peak" ? wordOf(record.feature).match(/\d+/g)?.map(Number) : undefined;
  return {
    screens: readScreens(game, record, scale).filter(({ grid }) => grid.flat().length > 0),
    feature,
    counter: counter(record.free_spins_left, "freeSpinsLeft") ?? counter(record.respins_left, "respinsLeft"),
    multiplier: countOf(record.multiplier),
    atRisk: amountIn(record.at_risk, scale),
    spinsAtRisk: plans && `${Math.min(...plans)}–${Math.max(...plans)}`,
    limited: record.limit_reached === true,
    holds: record.feature === "vault",
    win: amountIn(record.win, scale),
    fullVaultX: record.full && game === "ember-vault" ? vaultPlans.find(({ name }) => name === record.plan)?.full_x : 0,
    text,
  };
}

/** The part of a step's response that is needed to draw it. */
export interface ShownStep extends Scale {
  readonly presentation: Uint8Array;
}

/**
 * Returns the presentation of the last of a round's steps. Ember Vault pays each ember once, when it lands, so the
 * values of held embers come from the earlier steps. Pass `format` only if `steps` begins with the first one.
 */
export function readRound(game: string, steps: readonly ShownStep[], format?: (minor: Amount) => string): Presentation {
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
  if (!screen || !shown.holds || !format) return shown;
  const captions = new Map<string, string>();
  let stake = 0n;
  for (const step of steps.map(read)) {
    const grid = step.screens[0]?.grid ?? [];
    const landed = cellsOf(grid, (symbol) => symbol === "ember").filter((cell) => !captions.has(String(cell)));
    if (landed.length === 0) continue;
    const prize = stake * BigInt(step.fullVaultX ?? 0);
    const value = (fractionsOf(step.win ?? 0n) - prize) / BigInt(landed.length);
    stake ||= value / BigInt(emberX);
    for (const cell of landed) captions.set(String(cell), format(amountOf(0n, value)));
    if (prize) shown.extraPrize = amountOf(0n, prize);
  }
  screen.captions = captions;
  return shown;
}

/** Describes a screen for screen readers. */
export function describe(
  { grid, captions, multipliers }: Screen,
  reelWord: string,
  names?: ReadonlyMap<string, string>,
): string {
  const cell = (symbol: string, at: Cell) =>
    `${names?.get(symbol) ?? symbol} ${captions?.get(String(at)) ?? multipliers?.get(String(at)) ?? ""}`.trim();
  return grid
    .map((reel, i) => `${reelWord} ${i + 1}: ${reel.map((s, row) => cell(s, [i, row])).join(", ")}.`)
    .join(" ");
}
