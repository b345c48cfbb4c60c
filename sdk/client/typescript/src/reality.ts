import { copiesOf, remember } from "./memory.js";
import type { RealityCheck as Figures, Wallet } from "./schema.js";
import { Stopwatch } from "./stopwatch.js";

/** What the browser remembers of the last check. Earlier versions of the client stored only `atMS`. */
interface Acknowledgement {
  atMS: number;
  elapsedMS?: number;
}

/** The player's net position and time in all of the wallet's games, since their last break of 30 minutes. */
export class RealityCheck {
  readonly #intervalMS: () => number;
  readonly #key: string;
  readonly #read: (() => Promise<Pick<Wallet, "realityCheck"> | undefined>) | undefined;
  #figures: Figures | undefined;
  #sinceFigures = new Stopwatch();
  /** The jumps of the clock about which the cluster has been asked. */
  #checkedJumpsMS = 0;
  #acknowledgedMS = 0;

  /** `read` returns the wallet, or undefined if it cannot be read. */
  constructor(intervalMS: () => number, wallet = "", read?: () => Promise<Pick<Wallet, "realityCheck"> | undefined>) {
    this.#intervalMS = intervalMS;
    this.#read = read;
    this.#key = `check.${wallet}`;
  }

  /** The wins of finished rounds less the costs of all rounds. A loss is negative. */
  get netMinor(): bigint {
    return this.#figures?.netMinor ?? 0n;
  }

  /** The cluster's figure plus the time since it arrived, including sleep. It is 0 if the cluster has reported none. */
  get elapsedMS(): number {
    if (!this.#figures) return 0;
    if (this.#sinceFigures.jumpedMS > this.#checkedJumpsMS) void this.#checkJump();
    return Number(this.#figures.elapsedMs) + this.#sinceFigures.elapsedMS;
  }

  /** Whether the page must show the figures before the next round. A reload neither skips nor repeats a check. */
  get due(): boolean {
    const intervalMS = this.#intervalMS();
    return intervalMS > 0 && Math.floor(this.elapsedMS / intervalMS) > Math.floor(this.#acknowledgedMS / intervalMS);
  }

  /** Records that the player has seen the figures and wants to continue. */
  acknowledge(): void {
    this.#acknowledgedMS = this.elapsedMS;
    remember(this.#key, { atMS: Date.now(), elapsedMS: this.#acknowledgedMS } satisfies Acknowledgement);
  }

  /** Takes the figures of a response. The session calls it. */
  update(figures: Figures | undefined): void {
    const elapsedMS = Number(figures?.elapsedMs ?? 0n);
    const restarted = elapsedMS < Number(this.#figures?.elapsedMs ?? 0n);
    if (restarted || !elapsedMS) {
      this.#acknowledgedMS = 0;
    } else if (!this.#figures) {
      this.#acknowledgedMS = this.#recallAcknowledged(elapsedMS);
    } else if (this.#sinceFigures.jumpedMS > 0) {
      // A check that a wrong clock has caused must not count for later ones.
      this.#acknowledgedMS = Math.min(this.#acknowledgedMS, elapsedMS);
    }
    this.#figures = figures;
    this.#sinceFigures = new Stopwatch();
    this.#checkedJumpsMS = 0;
  }

  /** The stored time played is the upper bound, so that a clock that was set back skips no check. */
  #recallAcknowledged(elapsedMS: number): number {
    const [last] = copiesOf<Acknowledgement>(this.#key);
    const agoMS = Date.now() - (last?.atMS ?? 0);
    return agoMS < 0 ? 0 : Math.max(0, Math.min(elapsedMS - agoMS, last?.elapsedMS ?? Infinity));
  }

  /** Only the cluster can tell sleep from a changed clock, and knows whether the sleep was a break. */
  async #checkJump(): Promise<void> {
    const asked = this.#sinceFigures;
    this.#checkedJumpsMS = asked.jumpedMS;
    const wallet = await this.#read?.();
    if (wallet && asked === this.#sinceFigures) this.update(wallet.realityCheck);
  }
}
