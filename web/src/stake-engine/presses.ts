// Tells a bet that the player asked for from one that a game placed by itself.

import { Stopwatch } from "../../../sdk/client/typescript/src/stopwatch";

/** How long a game may take to turn a press into a bet. */
const pressLastsMS = 3000;

export class Presses {
  /** The time since the unused press was made or released. */
  #age: Stopwatch | undefined;

  /** Call it before the game's scripts run, so that none of their listeners can hide an event. */
  listen(isForGame: (event: Event) => boolean): void {
    const on = (type: string, handle: () => void) => {
      const listener = (event: Event) => {
        // Holding a key down is one press, and keys such as Tab start no round.
        const counts = !(event instanceof KeyboardEvent) || (!event.repeat && [" ", "Enter"].includes(event.key));
        if (event.isTrusted && counts && isForGame(event)) handle();
      };
      addEventListener(type, listener, { capture: true });
    };
    for (const type of ["pointerdown", "keydown"]) on(type, () => this.press());
    for (const type of ["pointerup", "keyup"]) on(type, () => this.release());
  }

  press(): void {
    this.#age = new Stopwatch();
  }

  /** Many buttons act when they are released, however long they were held. That is not a second press. */
  release(): void {
    if (this.#age) this.press();
  }

  /** Reports whether there was a recent press, and uses it up. */
  take(): boolean {
    const recent = this.#age !== undefined && this.#age.elapsedMS < pressLastsMS;
    this.#age = undefined;
    return recent;
  }
}
