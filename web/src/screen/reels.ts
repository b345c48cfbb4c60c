import type { Cell, Screen } from "./presentation";
import { lookOf } from "./symbols";

/** The first reel spins for at least leastSpinMS. Each following reel stops nextReelMS later. */
const leastSpinMS = 600;
const nextReelMS = 120;
const landMS = 260;
const fallMS = 700;
const cellsPerMS = 0.012;

const pause = (ms: number) => new Promise((resolve) => setTimeout(resolve, ms));

/** Draws reels on a canvas. It requests animation frames only while the reels move. */
export class Reels {
  readonly #canvas: HTMLCanvasElement;
  readonly #still = matchMedia("(prefers-reduced-motion: reduce)");
  readonly #resized = new ResizeObserver(() => this.#redraw());
  readonly #sprites = new Map<string, HTMLCanvasElement>();
  #screen: Screen;
  /** The symbols that scroll past during a spin. They are decoration and do not affect the outcome. */
  #strip: string[];
  #names: ReadonlyMap<string, string> | undefined;
  #gold = false;
  #beganMS = 0;
  /** The time at which the first reel stops, or Infinity while the outcome is unknown. */
  #stopMS = -Infinity;
  #frame = 0;

  constructor(canvas: HTMLCanvasElement, symbols: string[]) {
    this.#canvas = canvas;
    this.#strip = symbols;
    this.#screen = { grid: [0, 3, 6, 9, 12].map((at) => [0, 1, 2].map((row) => this.#passing(at + row))), wins: [] };
    this.#resized.observe(canvas);
  }

  /** Shows a screen without animation. */
  show(screen: Screen, gold: boolean): void {
    this.#screen = screen;
    this.#gold = gold;
    this.#stopMS = -Infinity;
    this.#strip = [...new Set(screen.grid.flat())];
    this.#redraw();
  }

  /** Sets the names that are written below the symbols. */
  setNames(names: ReadonlyMap<string, string> | undefined): void {
    this.#names = names;
    this.#sprites.clear();
    this.#redraw();
  }

  spin(): void {
    this.#screen = { ...this.#screen, wins: [] };
    this.#beganMS = performance.now();
    if (!this.#still.matches) this.#stopMS = Infinity;
    this.#redraw();
  }

  /**
   * Stops the reels on the first screen, then shows the others in turn. If `screens` is empty, the current
   * screen stays.
   */
  async stop(screens: Screen[], gold: boolean): Promise<void> {
    const [first = this.#screen, ...falls] = screens;
    const stopMS = Math.max(this.#beganMS + leastSpinMS, performance.now() + landMS);
    this.#screen = first;
    this.#gold = gold;
    this.#stopMS = this.#still.matches ? -Infinity : stopMS;
    this.#redraw();
    // Wait even if reduced motion is on, because that setting must not speed up betting.
    await pause(stopMS + nextReelMS * (first.grid.length - 1) - performance.now());
    this.#strip = [...new Set(first.grid.flat())];
    for (const screen of falls) {
      await pause(fallMS);
      this.#screen = screen;
      this.#redraw();
    }
  }

  close(): void {
    this.#resized.disconnect();
    cancelAnimationFrame(this.#frame);
  }

  #passing(at: number): string {
    return this.#strip[Math.abs(at) % this.#strip.length] ?? "";
  }

  #redraw(): void {
    cancelAnimationFrame(this.#frame);
    this.#frame = requestAnimationFrame((nowMS) => this.#draw(nowMS));
  }

  #draw(nowMS: number): void {
    const canvas = this.#canvas;
    const pen = canvas.getContext("2d", { alpha: false });
    const [width, height] = [
      Math.round(canvas.clientWidth * devicePixelRatio),
      Math.round(canvas.clientHeight * devicePixelRatio),
    ];
    if (!pen || width === 0) return;
    if (canvas.width !== width || canvas.height !== height) {
      Object.assign(canvas, { width, height });
      this.#sprites.clear();
    }
    const { grid, wins, captions } = this.#screen;
    const rows = Math.max(...grid.map((reel) => reel.length));
    const size = Math.floor(Math.min(width / grid.length, height / rows));
    const moving = nowMS < this.#stopMS + nextReelMS * (grid.length - 1);
    pen.fillStyle = "#10162b";
    pen.fillRect(0, 0, width, height);
    pen.save();
    pen.translate((width - size * grid.length) >> 1, (height - size * rows) >> 1);
    pen.beginPath();
    pen.rect(0, 0, size * grid.length, size * rows);
    pen.clip();
    pen.fillStyle = "#1b2442";
    for (const reel of grid.keys()) pen.fillRect(reel * size + 3, 0, size - 6, size * rows);
    if (!moving) this.#mark(pen, wins, size);
    for (const [reel, symbols] of grid.entries()) {
      const leftMS = Math.max(0, this.#stopMS + nextReelMS * reel - nowMS);
      const landing = leftMS < landMS;
      const shift = landing ? (-cellsPerMS * leftMS ** 2) / (2 * landMS) : nowMS * cellsPerMS + reel * 2.4;
      for (let at = Math.floor(-shift); at + shift < (leftMS > 0 ? rows : symbols.length); at++) {
        const symbol = (landing ? symbols[at] : undefined) ?? this.#passing(at);
        const caption = landing ? captions?.get(String([reel, at])) : undefined;
        pen.drawImage(this.#sprite(symbol, caption, size), reel * size, Math.round((at + shift) * size));
      }
    }
    pen.restore();
    if (moving) this.#redraw();
  }

  /** Draws the paylines and frames of wins behind the symbols. */
  #mark(pen: CanvasRenderingContext2D, wins: Screen["wins"], size: number): void {
    const middle = ([reel, row]: Cell): Cell => [(reel + 0.5) * size, (row + 0.5) * size];
    pen.strokeStyle = this.#gold ? "#ffd25e" : "#7f8db3";
    pen.lineWidth = size / (this.#gold ? 30 : 70);
    pen.fillStyle = "#28345c";
    for (const { cells } of wins.filter(({ line }) => line)) {
      pen.beginPath();
      for (const cell of cells) pen.lineTo(...middle(cell));
      pen.stroke();
    }
    for (const [reel, row] of wins.flatMap(({ cells }) => cells)) {
      pen.beginPath();
      pen.roundRect((reel + 0.1) * size, (row + 0.07) * size, size * 0.8, size * 0.86, size * 0.1);
      pen.fill();
      pen.stroke();
    }
  }

  #sprite(symbol: string, caption: string | undefined, size: number): HTMLCanvasElement {
    const key = String([symbol, caption]);
    const known = this.#sprites.get(key);
    if (known?.width === size) return known;
    const sprite = Object.assign(document.createElement("canvas"), { width: size, height: size });
    const pen = sprite.getContext("2d");
    const [path, colour] = lookOf(symbol);
    if (pen && path) {
      pen.fillStyle = caption ? "#eef1fa" : "#aab5d1";
      pen.font = `${Math.max(size / (caption ? 7 : 11), 9 * devicePixelRatio)}px system-ui, sans-serif`;
      pen.textAlign = "center";
      if (symbol !== "?")
        pen.fillText(caption ?? this.#names?.get(symbol) ?? symbol, size / 2, size * 0.85, size * 0.74);
      pen.setTransform(size / 44, 0, 0, size / 44, (size * 10) / 44, size * 0.15);
      pen.fillStyle = colour;
      pen.fill(new Path2D(path));
    }
    this.#sprites.set(key, sprite);
    return sprite;
  }
}
