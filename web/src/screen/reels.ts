import type { Amount } from "@edgereel/client/page";
import { t } from "../play/texts";
import { drawCabinet, drawWins, indentOf, type Layout, layoutOf } from "./cabinet";
import type { Screen } from "./presentation";
import { drawSprite, type Pen } from "./sprite";
import { hueOf, rolesOf, sampleOf, symbolsOf } from "./symbols";

/** The first reel spins for at least leastSpinMS. Each following reel stops nextReelMS later. */
const leastSpinMS = 600;
const nextReelMS = 120;
const landMS = 260;
/** How long each screen of a cascade is shown, including its landing. */
const fallMS = 900;
const cellsPerMS = 0.012;
const mostSprites = 200;

const pause = (ms: number) => new Promise((resolve) => setTimeout(resolve, ms));

export interface Style {
  bonus: boolean;
  money: (minor: Amount) => string;
  /** The symbols' names in the player's language. */
  names?: ReadonlyMap<string, string> | undefined;
}

/** Draws reels on a canvas. It requests animation frames only while the reels move. */
export class Reels {
  readonly #canvas: HTMLCanvasElement;
  readonly #game: string;
  readonly #high: string[];
  readonly #still = matchMedia("(prefers-reduced-motion: reduce)");
  readonly #resized = new ResizeObserver(() => this.#redraw());
  readonly #sprites = new Map<string, HTMLCanvasElement>();
  #style: Style;
  #screen: Screen;
  /** The symbols that scroll past during a spin. They are decoration and do not affect the outcome. */
  #strip: string[];
  /** The screen whose held symbols stay in place during a respin. */
  #held: Screen | undefined;
  /** The last cascade: when it began, and which rows of each reel survived it. */
  #fall = { atMS: -Infinity, kept: [] as number[][] };
  #won = false;
  #beganMS = 0;
  /** The time at which the first reel stops, or Infinity while the outcome is unknown. */
  #stopMS = -Infinity;
  #frame = 0;

  constructor(canvas: HTMLCanvasElement, game: string, style: Style) {
    this.#canvas = canvas;
    this.#game = game;
    this.#style = style;
    this.#strip = symbolsOf(game);
    this.#high = this.#strip.slice(0, this.#strip.length / 2);
    this.#screen = { grid: sampleOf(game), wins: [], roles: rolesOf(game) };
    this.#resized.observe(canvas);
  }

  /** Shows a screen without animation. */
  show(screen: Screen, won: boolean): void {
    this.#screen = screen;
    this.#won = won;
    this.#stopMS = -Infinity;
    this.#redraw();
  }

  setStyle(style: Style): void {
    this.#style = style;
    this.#redraw();
  }

  /** Starts the reels. If the step continues a round, held symbols do not move. */
  spin(continues: boolean): void {
    this.#screen = { ...this.#screen, wins: [] };
    this.#held = continues && this.#screen.captions ? this.#screen : undefined;
    const known = this.#high.length > 0 && !this.#held;
    this.#strip = known ? symbolsOf(this.#game) : [...new Set(this.#screen.grid.flat())];
    this.#beganMS = performance.now();
    if (!this.#still.matches) this.#stopMS = Infinity;
    this.#redraw();
  }

  /**
   * Stops the reels on the first screen, then shows the others in turn. If `screens` is empty, the current
   * screen stays.
   */
  async stop(screens: Screen[], won: boolean): Promise<void> {
    const [first = this.#screen, ...falls] = screens;
    const stopMS = Math.max(this.#beganMS + leastSpinMS, performance.now() + landMS);
    this.show(first, won);
    if (!this.#still.matches) this.#stopMS = stopMS;
    // Wait even if reduced motion is on, because that setting must not speed up betting.
    await pause(stopMS + nextReelMS * (first.grid.length - 1) - performance.now());
    for (const screen of falls) {
      await pause(fallMS);
      const gone = new Set(this.#screen.wins.flatMap(({ cells }) => cells.map(String)));
      const kept = this.#screen.grid.map((rows, reel) => [...rows.keys()].filter((row) => !gone.has(`${reel},${row}`)));
      if (!this.#still.matches) this.#fall = { atMS: performance.now(), kept };
      this.show(screen, won);
    }
  }

  close(): void {
    this.#resized.disconnect();
    cancelAnimationFrame(this.#frame);
  }

  #redraw(): void {
    cancelAnimationFrame(this.#frame);
    this.#frame = requestAnimationFrame((nowMS) => this.#draw(nowMS));
  }

  #draw(nowMS: number): void {
    const canvas = this.#canvas;
    const pen = canvas.getContext("2d");
    const width = Math.round(canvas.clientWidth * devicePixelRatio);
    const height = Math.round(canvas.clientHeight * devicePixelRatio);
    if (!pen || width === 0 || this.#screen.grid.length === 0) return;
    if (canvas.width !== width || canvas.height !== height) {
      Object.assign(canvas, { width, height });
      this.#sprites.clear();
    }
    const { grid } = this.#screen;
    const layout = layoutOf(canvas, grid.length, Math.max(...grid.map((reel) => reel.length)));
    pen.clearRect(0, 0, width, height);
    pen.save();
    pen.translate(layout.left, layout.top);
    drawCabinet(pen, layout, grid, hueOf(this.#game, this.#style.bonus));
    pen.beginPath();
    pen.rect(0, 0, layout.width * layout.reels, layout.height * layout.rows);
    pen.clip();
    for (const [reel, symbols] of grid.entries()) {
      pen.save();
      pen.translate(0, Math.round(indentOf(layout, symbols) * layout.height));
      pen.beginPath();
      pen.rect(reel * layout.width, 0, layout.width, symbols.length * layout.height);
      pen.clip();
      this.#drawReel(pen, layout, reel, nowMS);
      pen.restore();
    }
    if (nowMS < Math.max(this.#stopMS + nextReelMS * (grid.length - 1), this.#fall.atMS + landMS)) this.#redraw();
    else drawWins(pen, layout, this.#screen, this.#won, this.#style.money);
    pen.restore();
  }

  #drawReel(pen: Pen, layout: Layout, reel: number, nowMS: number): void {
    const { grid, captions, multipliers, roles, wildReel } = this.#screen;
    const symbols = grid[reel] ?? [];
    const put = (symbol: string, row: number, ribbon?: string) =>
      pen.drawImage(this.#sprite(symbol, ribbon, layout), reel * layout.width, Math.round(row * layout.height));
    const leftMS = this.#stopMS + nextReelMS * reel - nowMS;
    if (leftMS <= 0) {
      const wild = reel === wildReel && symbols.find((symbol) => roles.get(symbol) === "wild");
      const kept = this.#fall.kept[reel] ?? [];
      const remaining = Math.max(0, 1 - ((nowMS - this.#fall.atMS) / landMS) ** 2);
      for (const [row, symbol] of symbols.entries()) {
        const above = row - (symbols.length - kept.length);
        const caption = captions?.get(`${reel},${row}`) ?? multipliers?.get(`${reel},${row}`);
        const ribbon = reel === wildReel ? t("wild").toUpperCase() : caption;
        put(wild && !roles.has(symbol) ? wild : symbol, row + ((kept[above] ?? above) - row) * remaining, ribbon);
      }
      return;
    }
    const landing = leftMS < landMS;
    const shift = landing ? (-cellsPerMS * leftMS ** 2) / (2 * landMS) : nowMS * cellsPerMS + reel * 2.4;
    pen.globalAlpha = this.#held ? 0.35 : 1;
    for (let at = Math.floor(-shift); at + shift < layout.rows; at++) {
      put((landing ? symbols[at] : undefined) ?? this.#strip[Math.abs(at) % this.#strip.length] ?? "", at + shift);
    }
    pen.globalAlpha = 1;
    for (const [row, symbol] of this.#held?.grid[reel]?.entries() ?? []) {
      const value = this.#held?.captions?.get(`${reel},${row}`);
      if (value) put(symbol, row, value);
    }
  }

  #sprite(symbol: string, text: string | undefined, { width, height }: Layout): HTMLCanvasElement {
    const role = this.#screen.roles.get(symbol);
    const ribbon = text ?? (role ? t(role).toUpperCase() : "");
    const name = this.#style.names?.get(symbol) ?? symbol;
    const sprite = { symbol, name, high: this.#high.includes(symbol), ribbon, width, height };
    const key = JSON.stringify(sprite);
    const drawn = this.#sprites.get(key) ?? drawSprite(sprite);
    if (this.#sprites.size > mostSprites) this.#sprites.clear();
    this.#sprites.set(key, drawn);
    return drawn;
  }
}
