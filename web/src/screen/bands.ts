// Arranges a screen's cells in bands, which are the reels as they are drawn.

import type { Screen } from "./presentation";
import type { Cell } from "./wins";

/** A distance from the top left corner of the reels, or a direction, in cells. */
export type Point = [x: number, y: number];

export interface Band {
  /** Symbols enter at the first cell, and move towards the last. */
  cells: Cell[];
  /** The position of the first cell, and the step to the next one. */
  start: Point;
  step: Point;
}

type Shape = Pick<Screen, "grid" | "topReel">;

/** Returns the number of a reel's symbols that belong to the sideways reel. */
const liftedOf = ({ topReel }: Shape, reel: number) => (topReel && topReel[0] <= reel && reel <= topReel[1] ? 1 : 0);

/** Returns the height of a screen. A sideways reel has a row of its own. */
export const rowsOf = (screen: Shape) =>
  Math.max(...screen.grid.map(({ length }, reel) => length - liftedOf(screen, reel))) + (screen.topReel ? 1 : 0);

/** Returns a cell's position. A short reel is centred in the rows below the sideways reel. */
export function placeOf(screen: Shape, [reel, row]: Cell): Point {
  const lifted = liftedOf(screen, reel);
  if (row < lifted) return [reel, 0];
  const length = (screen.grid[reel]?.length ?? 0) - lifted;
  return [reel, (rowsOf(screen) + (screen.topReel ? 1 : 0) - length) / 2 + row - lifted];
}

/** Returns a band for each reel from the left, and then the sideways reel, which runs from right to left. */
export function bandsOf(screen: Shape): Band[] {
  const bands = screen.grid.map((symbols, reel): Band => {
    const lifted = liftedOf(screen, reel);
    const cells = symbols.map((_, row): Cell => [reel, row]).slice(lifted);
    return { cells, start: placeOf(screen, [reel, lifted]), step: [0, 1] };
  });
  if (!screen.topReel) return bands;
  const [first, last] = screen.topReel;
  const cells = Array.from({ length: last - first + 1 }, (_, n): Cell => [last - n, 0]);
  return [...bands, { cells, start: [last, 0], step: [-1, 0] }];
}

/** Returns the rectangle that a band covers, in cells. */
export const areaOf = ({ cells: { length }, start: [x, y], step }: Band): [...Point, across: number, down: number] =>
  step[0] ? [x + 1 - length, y, length, 1] : [x, y, 1, length];
