// Finds the cells of each win in a presentation record.

import type { Amount } from "@edgereel/client/page";
import { lines as cometLines } from "../../../games/comet-spins/design.json";
import { lines as emberLines } from "../../../games/ember-vault/design.json";
import { lines as harborLines } from "../../../games/harbor-lines/design.json";
import { countOf, type Fields, listOf, wordOf } from "./fields";
import type { Roles } from "./symbols";

/** Symbols by reel, from left to right, and then by row, from top to bottom. */
export type Grid = string[][];
export type Cell = [reel: number, row: number];

/** A number is 0 if the record does not have it. */
export interface Win {
  symbol: string;
  count: number;
  line: number;
  ways: number;
  multiplier: number;
  amount: Amount | undefined;
  cells: Cell[];
  /** Whether the cells are drawn as a payline. */
  connected: boolean;
  /** Whether it pays the values of money symbols. */
  collects: boolean;
}

/** The paylines of the reference games, whose records identify a line only by its number. */
const paylines = new Map([
  ["comet-spins", cometLines],
  ["ember-vault", emberLines],
  ["harbor-lines", harborLines],
]);

export function cellsOf(grid: Grid, matches: (symbol: string, reel: number) => boolean): Cell[] {
  return grid.flatMap((symbols, reel) => symbols.flatMap((s, row): Cell[] => (matches(s, reel) ? [[reel, row]] : [])));
}

/** Reads a list of [reel, row] or [reel, row, value], and drops what is not on the grid. */
function readCells(grid: Grid, list: unknown): [...Cell, value: unknown][] {
  return listOf(list, 128).flatMap((entry): [...Cell, unknown][] => {
    const [reel, row, value] = listOf(entry, 3);
    const onGrid = typeof reel === "number" && typeof row === "number" && grid[reel]?.[row] !== undefined;
    return onGrid ? [[reel, row, value]] : [];
  });
}

/** Reads such a list into a map with keys of the form "reel,row". It drops the values that `read` does not accept. */
export function readMarks<T>(grid: Grid, list: unknown, read: (value: unknown) => T | false | undefined) {
  const marks = new Map<string, T>();
  for (const [reel, row, value] of readCells(grid, list)) {
    const mark = read(value);
    if (mark) marks.set(`${reel},${row}`, mark);
  }
  return marks;
}

export function readWin(
  game: string,
  screen: { grid: Grid; roles: Roles; wildReel?: number },
  win: Fields,
  amount?: Amount,
): Win {
  const { grid, roles, wildReel } = screen;
  const [symbol, count, line, ways] = [wordOf(win.symbol), countOf(win.count), countOf(win.line), countOf(win.ways)];
  const length = count || grid.length;
  const rows = listOf(win.rows ?? paylines.get(game)?.[line - 1], length);
  const takesPart = (s: string, reel: number) => {
    if (ways) return reel < length && (s === symbol || roles.get(s) === "wild" || reel === wildReel);
    return s === symbol && (!line || reel < length);
  };
  const connected = rows.length > 0;
  const listed = readCells(grid, win.cells).map(([reel, row]): Cell => [reel, row]);
  const found = connected
    ? cellsOf(grid, () => true).filter(([reel, row]) => wordOf(rows[reel]) === String(row))
    : cellsOf(grid, takesPart);
  const cells = listed.length > 0 ? listed : found;
  const collects = win.kind === "collect";
  return { symbol, count, line, ways, multiplier: countOf(win.multiplier), amount, cells, connected, collects };
}
