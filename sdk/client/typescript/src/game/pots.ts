import { needsRelaunch } from "../page/play.js";
import type { Player } from "../player.js";
import type { Jackpot } from "../schema.js";
import { Stopwatch } from "../stopwatch.js";
import { jitter } from "../time.js";

/** Pots grow every five seconds. A page without a pool only looks for a new one. */
const everyMS = 5000;
const withoutPoolMS = 60_000;
const staleAfterMS = 15_000;

/** Follows the jackpots of a currency, or of one game. A hidden page reads nothing. */
export class Pots {
  jackpots: readonly Jackpot[] = [];
  onChange = () => {};

  readonly #player: Player;
  readonly #filter: { currency: string; game?: string };
  #timer: ReturnType<typeof setTimeout> | undefined;
  #reading = new AbortController();
  /** The age of the amounts, unless the node has said that they are out of date. */
  #age: Stopwatch | undefined;

  constructor(player: Player, filter: { currency: string; game?: string }) {
    this.#player = player;
    this.#filter = filter;
  }

  /** Whether the amounts may be out of date, which the page must then say. */
  get stale(): boolean {
    return !this.#age || this.#age.elapsedMS >= staleAfterMS;
  }

  /** Reads the pots now, and then regularly until `stop`. Call it again after a prize. */
  async follow(): Promise<void> {
    this.stop();
    this.#reading = new AbortController();
    const { signal } = this.#reading;
    const read = globalThis.document?.hidden ? undefined : await this.#player.jackpots(this.#filter, { signal });
    if (signal.aborted) return;
    if (read?.effect === "applied") {
      this.jackpots = read.value.jackpots;
      this.#age = read.value.stale ? undefined : new Stopwatch();
    } else if (read && (read.code === "aborted" || needsRelaunch(read))) return;
    const none = read?.effect === "applied" && this.jackpots.length === 0;
    this.#timer = setTimeout(() => this.follow(), jitter(none ? withoutPoolMS : everyMS));
    this.onChange();
  }

  stop(): void {
    this.#reading.abort();
    clearTimeout(this.#timer);
  }
}
