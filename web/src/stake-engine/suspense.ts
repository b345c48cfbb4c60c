// Keeps a round's result from the lobby and the status line while the game is presumably still showing the round.
// The protocol does not say when the reels stop: a page never ends a lost round, and may end a won one at once.

import type { PlayResponse } from "@edgereel/client";

/** How long a game is given to show a spin. */
const spinMS = 5000;

export class Suspense {
  /** The round whose result is being kept back. */
  round: string | undefined;

  readonly #onReveal: (paid: PlayResponse | undefined) => void;
  #ended: { paid: PlayResponse | undefined } | undefined;
  #timer: ReturnType<typeof setTimeout> | undefined;

  constructor(onReveal: (paid: PlayResponse | undefined) => void) {
    this.#onReveal = onReveal;
  }

  /** Call it when the game starts to show a round, and at each further spin that it reports. */
  spinning(round: string): void {
    this.round = round;
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => this.reveal(), spinMS);
  }

  /** `paid` is the step that closed the round, unless another window played it. */
  ended(paid: PlayResponse | undefined): void {
    this.#ended = { paid };
    if (this.#timer === undefined) this.reveal();
  }

  /** Reveals the result now, or else as soon as the round ends. */
  reveal(): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    const ended = this.#ended;
    if (!ended) return;
    [this.round, this.#ended] = [undefined, undefined];
    this.#onReveal(ended.paid);
  }
}
