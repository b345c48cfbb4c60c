import type { Amount } from "@edgereel/client/page";
import { t } from "../play/texts";
import { areaOf, type Band, bandsOf, rowsOf } from "./bands";
import { drawCabinet, drawHeader, drawWins, type Layout, layoutOf } from "./cabinet";
import type { Screen } from "./presentation";
import { drawSprite, type Pen, type Sprite } from "./sprite";
import { hueOf, rolesOf, sampleOf, symbolsOf } from "./symbols";

/** The first reel spins for at least leastSpinMS. Each following reel stops nextReelMS later. */
const leastSpinMS = 600;
const nextReelMS = 120;
const landMS = 260;
/** How long each screen of a cascade is shown, including its landing. */
const fallMS = 900;
const cellsPerMS = 0.012;
const mostSprites = 200;
/** The height of the plate with the number of ways, in CSS pixels. */
const headerHeight = 20;

const pause = (ms: number) => new Promise((resolve) => setTimeout(resolve, ms));

export interface Style {
  bonus: boolean;
  money: (minor: Amount) => string;
  /** The symbols' names in the player's language. */
  names?: ReadonlyMap<string, string> | undefined;
}

type Marks = Partial<Pick<Sprite, "ribbon" | "value" | "held">>;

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
  /** The last cascade: when it began, and which cells of each band survived it. */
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
    this.#held = continues && this.#screen.held?.size ? this.#screen : undefined;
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
      const kept = bandsOf(this.#screen).map(({ cells }) =>
        [...cells.keys()].filter((n) => !gone.has(String(cells[n]))),
      );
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
    const { grid, ways } = this.#screen;
    const [bands, hue] = [bandsOf(this.#screen), hueOf(this.#game, this.#style.bonus)];
    const header = ways ? headerHeight * devicePixelRatio : 0;
    const layout = layoutOf(canvas, grid.length, rowsOf(this.#screen), header);
    const spinning = nowMS < this.#stopMS + nextReelMS * (grid.length - 1);
    pen.clearRect(0, 0, width, height);
    pen.save();
    pen.translate(layout.left, layout.top);
    if (ways) drawHeader(pen, layout, spinning ? "…" : t("ways", { count: ways }), header, hue);
    drawCabinet(pen, layout, bands, hue);
    for (const [n, band] of bands.entries()) {
      const [x, y, across, down] = areaOf(band);
      pen.save();
      pen.beginPath();
      pen.rect(x * layout.width, Math.round(y * layout.height), across * layout.width, down * layout.height);
      pen.clip();
      this.#drawBand(pen, layout, band, this.#fall.kept[n] ?? [], nowMS);
      pen.restore();
    }
    if (spinning || nowMS < this.#fall.atMS + landMS) this.#redraw();
    else drawWins(pen, layout, this.#screen, this.#won, this.#style.money);
    pen.restore();
  }

  #drawBand(pen: Pen, layout: Layout, { cells, start, step }: Band, kept: number[], nowMS: number): void {
    const { grid, roles, wildReel } = this.#screen;
    const symbols = cells.map(([reel, row]) => grid[reel]?.[row] ?? "");
    const put = (symbol: string, at: number, marks?: Marks) => {
      const [x, y] = [(start[0] + at * step[0]) * layout.width, (start[1] + at * step[1]) * layout.height];
      pen.drawImage(this.#sprite(symbol, layout, marks), Math.round(x), Math.round(y));
    };
    const [reel] = start;
    const leftMS = this.#stopMS + nextReelMS * reel - nowMS;
    if (leftMS <= 0) {
      const wild = reel === wildReel && symbols.find((symbol) => roles.get(symbol) === "wild");
      const remaining = Math.max(0, 1 - ((nowMS - this.#fall.atMS) / landMS) ** 2);
      for (const [n, symbol] of symbols.entries()) {
        const above = n - (symbols.length - kept.length);
        const marks = this.#marksOf(this.#screen, String(cells[n]));
        if (reel === wildReel) marks.ribbon = t("wild").toUpperCase();
        put(wild && !roles.has(symbol) ? wild : symbol, n + ((kept[above] ?? above) - n) * remaining, marks);
      }
      return;
    }
    const landing = leftMS < landMS;
    const shift = landing ? (-cellsPerMS * leftMS ** 2) / (2 * landMS) : nowMS * cellsPerMS + reel * 2.4;
    const earlier = this.#held;
    pen.globalAlpha = earlier ? 0.35 : 1;
    for (let at = Math.floor(-shift); at + shift < cells.length; at++) {
      put((landing ? symbols[at] : undefined) ?? this.#strip[Math.abs(at) % this.#strip.length] ?? "", at + shift);
    }
    pen.globalAlpha = 1;
    for (const [n, [x, y]] of cells.entries()) {
      if (earlier?.held?.has(`${x},${y}`)) put(earlier.grid[x]?.[y] ?? "", n, this.#marksOf(earlier, `${x},${y}`));
    }
  }

  #marksOf({ values, multipliers, held }: Screen, cell: string): Marks {
    const value = values?.get(cell);
    return { ribbon: multipliers?.get(cell), value: value ? this.#style.money(value) : "", held: held?.has(cell) };
  }

  #sprite(symbol: string, { width, height }: Layout, marks?: Marks): HTMLCanvasElement {
    const role = this.#screen.roles.get(symbol);
    const ribbon = marks?.ribbon ?? (role && !marks?.value ? t(role).toUpperCase() : "");
    const name = this.#style.names?.get(symbol) ?? symbol;
    const sprite = { symbol, name, high: this.#high.includes(symbol), ...marks, ribbon, width, height };
    const key = JSON.stringify(sprite);
    const drawn = this.#sprites.get(key) ?? drawSprite(sprite);
    if (this.#sprites.size > mostSprites) this.#sprites.clear();
    this.#sprites.set(key, drawn);
    return drawn;
  }
}
