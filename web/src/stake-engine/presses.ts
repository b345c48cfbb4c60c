// Tells a bet that the player asked for from one that a game placed by itself.

/** How long a game may take to turn a press into a bet. */
const pressLastsMS = 3000;

export class Presses {
  /** When the unused press was made or released. */
  #atMS: number | undefined;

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
    this.#atMS = performance.now();
  }

  /** Many buttons act when they are released, however long they were held. That is not a second press. */
  release(): void {
    if (this.#atMS !== undefined) this.press();
  }

  /** Reports whether there was a recent press, and uses it up. */
  take(): boolean {
    const recent = this.#atMS !== undefined && performance.now() - this.#atMS < pressLastsMS;
    this.#atMS = undefined;
    return recent;
  }
}
