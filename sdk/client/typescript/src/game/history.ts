import type { Player } from "../player.js";
import type { NotApplied, Options } from "../result.js";
import type { PlayerRound } from "../schema.js";

/** A page is empty if the player was in other games. One call of `more` reads at most this many. */
const pagesPerCall = 5;

/** A player's past rounds in one game, from any device. */
export class RoundHistory {
  /** The rounds that were loaded so far, newest first. */
  readonly rounds: PlayerRound[] = [];
  /** Whether the oldest round has been loaded. */
  complete = false;

  readonly #player: Player;
  readonly #game: string;
  #cursor = "";
  #partial: PlayerRound | undefined;
  #loading: Promise<NotApplied | undefined> | undefined;

  constructor(player: Player, game: string) {
    this.#player = player;
    this.#game = game;
  }

  /** Loads older rounds. It returns undefined on success. */
  more(options: Options = {}): Promise<NotApplied | undefined> {
    this.#loading ??= this.#load(options).finally(() => {
      this.#loading = undefined;
    });
    return this.#loading;
  }

  async #load(options: Options): Promise<NotApplied | undefined> {
    const before = this.rounds.length;
    for (let page = 0; page < pagesPerCall && !this.complete && this.rounds.length === before; page++) {
      const read = await this.#player.rounds(this.#game, this.#cursor, options);
      if (read.effect !== "applied") return read;
      for (const round of read.value.rounds) {
        const end = this.#partial?.round === round.round ? this.#partial : undefined;
        if (!end) this.#flush();
        const { costMinor, partial, session, firstStep, mode, stakeMinor } = round;
        const start = session ? { session, firstStep, mode, stakeMinor } : {};
        this.#partial = { ...round, ...end, costMinor, partial, ...start };
        if (!round.partial) this.#flush();
      }
      this.#cursor = read.value.nextCursor;
      this.complete = !this.#cursor;
    }
    if (this.complete) this.#flush();
    return undefined;
  }

  #flush(): void {
    if (this.#partial) this.rounds.push(this.#partial);
    this.#partial = undefined;
  }
}
