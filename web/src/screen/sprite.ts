// Draws one symbol in a cell.

import { lookOf, shade } from "./symbols";

export type Pen = CanvasRenderingContext2D;

export interface Sprite {
  symbol: string;
  /** The symbol's name in the player's language. It is written only on a generic symbol. */
  name: string;
  /** Whether the symbol is a valuable one, which gets a card. */
  high: boolean;
  /** A word such as "Wild", or the value of a held symbol. */
  ribbon: string;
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

export function drawSprite({ symbol, name, high, ribbon, width, height }: Sprite): HTMLCanvasElement {
  const canvas = Object.assign(document.createElement("canvas"), { width, height });
  const pen = canvas.getContext("2d");
  if (!pen) return canvas;
  // The origin is the cell's centre, and its shorter side is 100 units long.
  const unit = Math.min(width, height) / 100;
  const [w, h] = [width / unit - 10, height / unit - 10];
  pen.setTransform(unit, 0, 0, unit, width / 2, height / 2);
  pen.lineJoin = "round";
  const { path, tint, generic } = lookOf(symbol);
  const onCard = high || ribbon !== "";
  if (onCard) drawCard(pen, tint, w, h, ribbon !== "");
  else {
    pen.fillStyle = path ? gradient(pen, -h / 2, h / 2, "#ffffff12", shade(tint, 50, 0.1)) : "#0006";
    pen.fill(box(0, 0, w, h, 10));
  }
  if (!path) {
    Object.assign(pen, { strokeStyle: "#ffffff38", lineWidth: 1.5 });
    pen.stroke(box(0, 0, w, h, 10));
    pen.stroke(box(0, 0, 36, 36, 18));
    return canvas;
  }
  const letters = generic && name.length <= 2 ? name : "";
  const label = ribbon || (generic && !letters ? name : "");
  const size = Math.min(onCard ? 78 : 82, h - (label ? 28 : 16));
  pen.save();
  pen.translate(0, label ? -10 : 0);
  drawEmblem(pen, letters || new Path2D(path), tint, size, onCard);
  pen.restore();
  const y = size / 2 + (h > 120 ? 8 : 1);
  pen.fillStyle = gradient(pen, y - 11, y + 11, "#fff", shade(tint, 85));
  if (ribbon) pen.fill(box(0, y, 94, 22, 6));
  pen.fillStyle = ribbon ? shade(tint, 13) : "#fff";
  setFont(pen, ribbon ? 17 : 14);
  pen.fillText(label, 0, y + 1, 84);
  return canvas;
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
