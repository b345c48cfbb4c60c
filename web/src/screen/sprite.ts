// Draws one symbol in a cell.

import { mdiLock } from "@mdi/js";
import { amountLinesOf } from "./amount-lines";
import { lookOf, shade } from "./symbols";

export type Pen = CanvasRenderingContext2D;

export interface Sprite {
  symbol: string;
  /** The symbol's name in the player's language. It is written only on a generic symbol. */
  name: string;
  /** Whether the symbol is a valuable one, which gets a card. */
  high: boolean;
  /** A word such as "Wild", or a multiplier. */
  ribbon: string;
  /** The formatted amount of a money symbol. */
  value?: string;
  held?: boolean;
  width: number;
  height: number;
}

export function gradient(pen: Pen, top: number, bottom: number, ...colours: string[]): CanvasGradient {
  const fill = pen.createLinearGradient(0, top, 0, bottom);
  for (const [i, colour] of colours.entries()) fill.addColorStop(i / (colours.length - 1), colour);
  return fill;
}

/** Returns a rounded rectangle around a centre. */
export function box(x: number, y: number, width: number, height: number, radius: number): Path2D {
  const path = new Path2D();
  path.roundRect(x - width / 2, y - height / 2, width, height, radius);
  return path;
}

export function setFont(pen: Pen, size: number): void {
  Object.assign(pen, { font: `800 ${size}px system-ui, sans-serif`, textAlign: "center", textBaseline: "middle" });
}

export function drawSprite({ symbol, name, high, ribbon, value, held, width, height }: Sprite): HTMLCanvasElement {
  const canvas = Object.assign(document.createElement("canvas"), { width, height });
  const pen = canvas.getContext("2d");
  if (!pen) return canvas;
  // The origin is the cell's centre, and its shorter side is 100 units long.
  const unit = Math.min(width, height) / 100;
  const [w, h] = [width / unit - 10, height / unit - 10];
  pen.setTransform(unit, 0, 0, unit, width / 2, height / 2);
  pen.lineJoin = "round";
  const { path, tint, generic } = lookOf(symbol);
  const onCard = high || Boolean(ribbon || value || held);
  if (onCard) drawCard(pen, tint, w, h, Boolean(ribbon || value));
  else {
    pen.fillStyle = path ? gradient(pen, -h / 2, h / 2, "#ffffff12", shade(tint, 50, 0.1)) : "#0006";
    pen.fill(box(0, 0, w, h, 10));
  }
  if (!path) {
    Object.assign(pen, { strokeStyle: "#ffffff38", lineWidth: 1.5 });
    pen.stroke(box(0, 0, w, h, 10));
    pen.stroke(box(0, 0, 36, 36, 18));
  }
  const letters = generic && name.length <= 2 ? name : "";
  const label = value || ribbon || (generic && !letters ? name : "");
  const size = Math.min(onCard ? 78 : 82, h - (value ? 36 : label ? 28 : 16));
  pen.save();
  pen.translate(0, value ? -14 : label ? -10 : 0);
  if (path) drawEmblem(pen, letters || new Path2D(path), tint, size, onCard);
  pen.restore();
  const y = size / 2 + (h > 120 ? 8 : 1);
  if (held) drawLock(pen, w, h);
  if (value) drawValue(pen, value, tint, w, Math.min(h / 2, y + 18));
  if (value && ribbon) drawPlate(pen, [ribbon], tint, 36, 17, 24 - h / 2, 18 - w / 2);
  else if (ribbon) drawPlate(pen, [ribbon], tint, 94, 17, y + 11);
  else if (!value) {
    pen.fillStyle = "#fff";
    setFont(pen, 14);
    pen.fillText(label, 0, y + 1, 84);
  }
  return canvas;
}

/** Writes lines of text on a pale plate whose lower edge is at `bottom`. */
function drawPlate(pen: Pen, lines: string[], tint: string, width: number, size: number, bottom: number, x = 0): void {
  const height = lines.length * size + 5;
  pen.fillStyle = gradient(pen, bottom - height, bottom, "#fff", shade(tint, 85));
  pen.fill(box(x, bottom - height / 2, width, height, 6));
  pen.fillStyle = shade(tint, 13);
  setFont(pen, size);
  for (const [n, line] of lines.entries()) pen.fillText(line, x, bottom - height + 3.5 + (n + 0.5) * size, width - 8);
}

/** Writes an amount in the first form that fits the cell at a readable size, or else squeezes the narrowest one. */
function drawValue(pen: Pen, value: string, tint: string, w: number, bottom: number): void {
  const [smallest, largest] = [18, 24];
  setFont(pen, 100);
  const sizeOf = (lines: string[]) => (100 * (w - 8)) / Math.max(...lines.map((line) => pen.measureText(line).width));
  const forms = amountLinesOf(value);
  const lines = forms.find((form) => sizeOf(form) >= smallest) ?? forms.at(-1) ?? [];
  drawPlate(pen, lines, tint, w, Math.max(smallest, Math.min(largest, sizeOf(lines))), bottom);
}

/** Marks a held symbol with a white frame and a padlock. */
function drawLock(pen: Pen, w: number, h: number): void {
  pen.save();
  Object.assign(pen, { strokeStyle: "#fff", fillStyle: "#fff", lineWidth: 4 });
  pen.stroke(box(0, 0, w, h, 10));
  pen.translate(w / 2 - 22, -h / 2);
  pen.fill(box(11, 11, 24, 24, 8));
  pen.fillStyle = "#10162b";
  pen.transform(0.75, 0, 0, 0.75, 2, 2);
  pen.fill(new Path2D(mdiLock));
  pen.restore();
}

function drawCard(pen: Pen, tint: string, w: number, h: number, rays: boolean): void {
  const card = box(0, 0, w, h, 10);
  const glow = pen.createRadialGradient(0, -8, 5, 0, 0, Math.max(w, h) * 0.7);
  glow.addColorStop(0, shade(tint, rays ? 58 : 48));
  glow.addColorStop(1, shade(tint, rays ? 24 : 15));
  pen.fillStyle = glow;
  pen.fill(card);
  pen.save();
  pen.clip(card);
  pen.fillStyle = "#ffffff1f";
  if (!rays) pen.fill(new Path2D(`M0 ${-h / 2}L${w / 2} 0L0 ${h / 2}L${-w / 2} 0z`));
  for (let i = 0; rays && i < 12; i++) {
    pen.rotate(Math.PI / 6);
    pen.fill(new Path2D("M0 0L-20 150H20z"));
  }
  pen.restore();
  pen.strokeStyle = gradient(pen, -h / 2, h / 2, shade(tint, 82), shade(tint, 38), shade(tint, 62));
  pen.lineWidth = 2.5;
  pen.stroke(card);
}

/** Draws an icon or a short name with an outline and a raised edge. */
function drawEmblem(pen: Pen, shape: Path2D | string, tint: string, size: number, pale: boolean): void {
  pen.scale(size / 24, size / 24);
  pen.translate(-12, -11.2);
  setFont(pen, 22);
  Object.assign(pen, { strokeStyle: shade(tint, 11), lineWidth: 1.5 });
  const face = (pale ? [100, 95, 76] : [88, 64, 46]).map((lightness) => shade(tint, lightness));
  for (const fill of [shade(tint, 28), gradient(pen, 2, 22, ...face)]) {
    pen.fillStyle = fill;
    if (typeof shape === "string") {
      pen.strokeText(shape, 12, 13, 22);
      pen.fillText(shape, 12, 13, 22);
    } else {
      pen.stroke(shape);
      pen.fill(shape);
    }
    pen.translate(0, -0.8);
    pen.lineWidth = 0.5;
  }
}
