// Parses a presentation record (games/README.md). The record comes from a studio's module, so no field can be trusted
// to have the expected type.

import { type Amount, amountOf, fractionsOf } from "@edgereel/client/page";
import { lines as cometLines } from "../../../games/comet-spins/design.json";
import { lines as emberLines } from "../../../games/ember-vault/design.json";
import { lines as harborLines } from "../../../games/harbor-lines/design.json";

/** Symbols by reel, from left to right, and then by row, from top to bottom. */
export type Grid = string[][];
export type Cell = [reel: number, row: number];

export interface Screen {
  grid: Grid;
  /** The winning cells. If `line` is true, they are drawn as a connected payline. */
  wins: { cells: Cell[]; line: boolean }[];
  /** Text to show instead of a symbol's name, keyed by "reel,row". */
  captions?: Map<string, string>;
}

export interface Presentation {
  screens: Screen[];
  /** The status of a bonus feature, such as "7 free spins left". */
  feature: string;
  /** The count in `feature`, for a page that translates it. */
  counter?: { of: "freeSpinsLeft" | "respinsLeft"; left: number } | undefined;
  /** Whether the screen holds symbols whose values were won in earlier steps. */
  holds: boolean;
  /** The raw record, which is shown if the game has no grid. */
  text: string;
}

/** The paylines of the reference games, whose records identify a line only by its number. */
const paylines = new Map([
  ["comet-spins", cometLines],
  ["ember-vault", emberLines],
  ["harbor-lines", harborLines],
]);

type Fields = Record<string, unknown>;
const fieldsOf = (value: unknown): Fields => Object(value);
const listOf = (value: unknown, most: number): unknown[] => (Array.isArray(value) ? value.slice(0, most) : []);
const wordOf = (value: unknown): string =>
  typeof value === "string" || typeof value === "number" ? String(value).slice(0, 40) : "";

export function readPresentation(game: string, bytes: Uint8Array): Presentation {
  const text = new TextDecoder().decode(bytes);
  let record: Fields;
  try {
    record = fieldsOf(JSON.parse(text));
  } catch {
    return { screens: [], feature: "", holds: false, text };
  }
  const wins = listOf(record.wins ?? record.lines, 100).map(fieldsOf);
  const screens = [record, ...listOf(record.falls, 30).map(fieldsOf)].map((screen, i) => {
    const grid = listOf(screen.grid, 12).map((reel) => (Array.isArray(reel) ? listOf(reel, 12) : [reel]).map(wordOf));
    return { grid, wins: wins.filter((win) => (win.tumble ?? 1) === i + 1).map((win) => place(game, grid, win)) };
  });
  const left = (n: unknown, what: string) =>
    typeof n === "number" && n > 0 ? `${n} ${what}${n > 1 ? "s" : ""} left` : "";
  const counter = <T extends string>(n: unknown, of: T) =>
    typeof n === "number" && n > 0 ? { of, left: n } : undefined;
  const feature =
    left(record.free_spins_left, "free spin") || left(record.respins_left, "respin") || wordOf(record.feature);
  return {
    screens: screens.filter(({ grid }) => grid.flat().length > 0),
    feature,
    counter: counter(record.free_spins_left, "freeSpinsLeft") ?? counter(record.respins_left, "respinsLeft"),
    holds: record.feature === "vault",
    text,
  };
}

/** The part of a step's response that is needed to draw it. */
export interface ShownStep {
  readonly presentation: Uint8Array;
  readonly winMinor: bigint;
  readonly unitStake?: bigint;
  readonly roundWinFraction?: bigint;
  readonly carriedMinor?: bigint;
}

/**
 * Returns the presentation of the last of a round's steps. Ember Vault pays each ember once, when it lands, so the
 * values of held embers come from the earlier steps. Pass `format` only if `steps` begins with the first one.
 */
export function readRound(game: string, steps: readonly ShownStep[], format?: (minor: Amount) => string): Presentation {
  const shown = readPresentation(game, steps.at(-1)?.presentation ?? new Uint8Array());
  const unitStake = steps.at(-1)?.unitStake;
  if (unitStake && shown.text) shown.text = `Amounts are for a bet of ${unitStake}.\n${shown.text}`;
  const [screen] = shown.screens;
  if (!screen || !shown.holds || !format) return shown;
  const captions = new Map<string, string>();
  for (const [i, { presentation, winMinor, carriedMinor = 0n, roundWinFraction = 0n }] of steps.entries()) {
    const win = fractionsOf(winMinor - carriedMinor) + roundWinFraction - (steps[i - 1]?.roundWinFraction ?? 0n);
    const grid = readPresentation(game, presentation).screens[0]?.grid ?? [];
    const landed = place(game, grid, { symbol: "ember" }).cells.filter((cell) => !captions.has(String(cell)));
    for (const cell of landed) captions.set(String(cell), format(amountOf(0n, win / BigInt(landed.length))));
  }
  screen.captions = captions;
  return shown;
}

/** Translations for a screen. */
export interface Words {
  reels: string;
  reel: string;
  symbols?: ReadonlyMap<string, string> | undefined;
}

/** Describes a screen for screen readers. */
export function describe({ grid, captions }: Screen, words?: Words): string {
  const cell = (symbol: string, at: Cell) =>
    `${words?.symbols?.get(symbol) ?? symbol} ${captions?.get(String(at)) ?? ""}`.trim();
  return grid
    .map((reel, i) => `${words?.reel ?? "Reel"} ${i + 1}: ${reel.map((s, row) => cell(s, [i, row])).join(", ")}.`)
    .join(" ");
}

function place(game: string, grid: Grid, win: Fields): Screen["wins"][number] {
  const count = Number(wordOf(win.count)) || grid.length;
  const rows = listOf(win.rows ?? paylines.get(game)?.[Number(wordOf(win.line)) - 1], count);
  if (rows.length > 0) return { line: true, cells: rows.map((row, reel) => [reel, Number(wordOf(row))]) };
  const reels = win.ways || win.line ? grid.slice(0, count) : grid;
  const cells = reels.flatMap((symbols, reel) =>
    symbols.flatMap((symbol, row): Cell[] => (symbol === wordOf(win.symbol) ? [[reel, row]] : [])),
  );
  return { line: false, cells };
}
