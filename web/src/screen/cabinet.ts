// Draws what surrounds the symbols: the frame, the reels and the marks of wins.

import type { Amount } from "@edgereel/client/page";
import { areaOf, type Band, placeOf } from "./bands";
import type { Screen } from "./presentation";
import { box, gradient, type Pen, setFont } from "./sprite";
import { shade } from "./symbols";
import { type Cell, cellsOf } from "./wins";

/** The grid's position, a cell's size and the frame's thickness, in pixels of the canvas. */
export type Layout = Record<"left" | "top" | "width" | "height" | "rim" | "reels" | "rows", number>;

/** Cells stretch to fill the canvas below `header`, up to twice their width on a phone. */
export function layoutOf(canvas: { width: number; height: number }, reels: number, rows: number, header = 0): Layout {
  const rim = Math.ceil(Math.min(canvas.width, canvas.height) / 55);
  const [across, down] = [(canvas.width - 2 * rim) / reels, (canvas.height - header - 2 * rim) / rows];
  const width = Math.max(1, Math.floor(Math.min(across, down * 1.4)));
  const height = Math.max(1, Math.floor(Math.min(down, across * 2)));
  const [left, top] = [(canvas.width - width * reels) >> 1, (canvas.height + header - height * rows) >> 1];
  return { left, top, width, height, rim, reels, rows };
}

const festive = ["#ffd25e", "#6ff3ff", "#ff9ad1", "#a6ff8a", "#ffab70", "#d2b8ff"];
const muted = ["#aab5d1", "#9cc2c0", "#c2a9c4"];

/** Returns the colour that links a screen's nth win to its entry in the list. */
export function colourOf(n: number, won: boolean): string {
  const colours = won ? festive : muted;
  return colours[n % colours.length] ?? "";
}

export function drawCabinet(pen: Pen, { width, height, rim, reels, rows }: Layout, bands: Band[], hue: number): void {
  const [w, h] = [width * reels, height * rows];
  const fade = (...stops: number[]) => gradient(pen, 0, h, ...stops.map((light) => shade(`${hue} 60%`, light)));
  pen.fillStyle = fade(80, 42, 62, 30, 58);
  pen.fill(box(w / 2, h / 2, w + 2 * rim, h + 2 * rim, 2.4 * rim));
  pen.fillStyle = "#05060d";
  pen.fill(box(w / 2, h / 2, w + rim, h + rim, 1.9 * rim));
  for (const band of bands) {
    const [x, y, across, down] = areaOf(band);
    const sideways = band.step[0] !== 0;
    pen.fillStyle = sideways ? fade(30, 30) : fade(7, 17, 7);
    const [left, top] = [(x + across / 2) * width, (y + down / 2) * height];
    pen.fill(box(left, top, (across - 0.03) * width, down * height, sideways ? rim / 2 : 1.5 * rim));
  }
}

/** Draws a plate of the given height on top of the frame. */
export function drawHeader(pen: Pen, { width, reels, rim }: Layout, text: string, height: number, hue: number): void {
  const [x, y] = [(width * reels) / 2, -(height + rim) / 2 - rim / 4];
  setFont(pen, height * 0.62);
  pen.fillStyle = shade(`${hue} 60%`, 80);
  pen.fill(box(x, y, Math.max(6 * height, pen.measureText(text).width + height), height + rim / 2, height / 3));
  pen.fillStyle = "#10162b";
  pen.fillText(text, x, y);
}

/** Dims the cells that did not win, and draws each win's frames, line and amount. */
export function drawWins(
  pen: Pen,
  layout: Layout,
  screen: Screen,
  won: boolean,
  money: (minor: Amount) => string,
): void {
  const [{ grid, wins }, { width, height }] = [screen, layout];
  const unit = Math.min(width, height) / 100;
  const middle = (cell: Cell): Cell => {
    const [x, y] = placeOf(screen, cell);
    return [(x + 0.5) * width, (y + 0.5) * height];
  };
  const card = (cell: Cell, gap: number) => box(...middle(cell), width - gap * unit, height - gap * unit, 10 * unit);
  const stroke = (path: Path2D, strokeStyle: string, thickness: number) => {
    Object.assign(pen, { strokeStyle, lineWidth: thickness * unit, lineJoin: "round", lineCap: "round" });
    pen.stroke(path);
  };
  const winning = new Set(wins.flatMap(({ cells }) => cells.map(String)));
  pen.fillStyle = won ? "#05060d99" : "#05060d55";
  for (const cell of cellsOf(grid, () => winning.size > 0)) {
    if (!winning.has(String(cell))) pen.fill(card(cell, 5));
  }
  const coloured = wins.map((win, n) => ({ ...win, colour: colourOf(n, won) })).reverse();
  for (const { cells, colour } of coloured) {
    for (const cell of cells) {
      if (won) stroke(card(cell, 10), `${colour}40`, 8);
      stroke(card(cell, 10), colour, won ? 4 : 2.5);
    }
  }
  for (const { cells, colour } of coloured.filter(({ connected }) => connected)) {
    const line = new Path2D();
    for (const cell of cells) line.lineTo(...middle(cell));
    stroke(line, "#05060daa", won ? 6 : 4.5);
    stroke(line, colour, won ? 3.5 : 2.5);
  }
  const size = Math.max(13 * unit, Math.min(22 * unit, 13 * devicePixelRatio));
  setFont(pen, size);
  for (const { cells, colour, amount } of coloured) {
    // On a money symbol, the amount would read as that symbol's value.
    const cell = cells.findLast((free) => winning.has(String(free)) && !screen.values?.has(String(free)));
    if (!cell || !amount) continue;
    winning.delete(String(cell)); // a cell has space for one amount
    const [text, x, y] = [money(amount), middle(cell)[0], middle(cell)[1] - height / 2 + size * 0.85];
    pen.fillStyle = colour;
    pen.fill(box(x, y, Math.min(width, pen.measureText(text).width + size), size * 1.5, size));
    pen.fillStyle = "#10162b";
    pen.fillText(text, x, y + size * 0.06, width * 0.9);
  }
}
