import { copiesOf, remember } from "./memory.js";
import type { RealityCheck as Figures } from "./schema.js";

/** The player's net position and time in all of the wallet's games, since their last break of 30 minutes. */
export class RealityCheck {
  readonly #intervalMS: () => number;
  readonly #key: string;
  #figures: Figures | undefined;
  #receivedMS = 0;
  #acknowledgedMS = 0;

  constructor(intervalMS: () => number, wallet = "") {
    this.#intervalMS = intervalMS;
    this.#key = `check.${wallet}`;
  }

  /** The wins of finished rounds less the costs of all rounds. A loss is negative. */
  get netMinor(): bigint {
    return this.#figures?.netMinor ?? 0n;
  }

  /** The cluster's figure plus the time since it arrived. It is 0 if the cluster has reported none. */
  get elapsedMS(): number {
    return this.#figures ? Number(this.#figures.elapsedMs) + performance.now() - this.#receivedMS : 0;
  }

  /** Whether the page must show the figures before the next round. A reload neither skips nor repeats a check. */
  get due(): boolean {
    const intervalMS = this.#intervalMS();
    return intervalMS > 0 && Math.floor(this.elapsedMS / intervalMS) > Math.floor(this.#acknowledgedMS / intervalMS);
  }

  /** Records that the player has seen the figures and wants to continue. */
  acknowledge(): void {
    this.#acknowledgedMS = this.elapsedMS;
    remember(this.#key, { atMS: Date.now() });
  }

  /** Takes the figures of a response. The session calls it. */
  update(figures: Figures | undefined): void {
    const restarted = (figures?.elapsedMs ?? 0n) < (this.#figures?.elapsedMs ?? 0n);
    if (restarted || !figures?.elapsedMs) this.#acknowledgedMS = 0;
    else if (!this.#figures) {
      const agoMS = Date.now() - (copiesOf<{ atMS: number }>(this.#key)[0]?.atMS ?? 0);
      if (agoMS >= 0) this.#acknowledgedMS = Math.max(0, Number(figures.elapsedMs) - agoMS);
    }
    this.#figures = figures;
    this.#receivedMS = performance.now();
  }
}
