import type { Player } from "../player.js";
import type { Wallet } from "../schema.js";
import { jitter } from "../time.js";

const idleEveryMS = 20_000;
/** A deposit is likely for a while after `expectDeposit`, so the balance is then read more often. */
const eagerEveryMS = 3000;
const eagerForMS = 120_000;

/**
 * Follows the balance of a seamless wallet. A deposit at the casino is not a change of the wallet, so it can only be
 * found by reading. A hidden page reads nothing, and neither does one that keeps calling `postpone`.
 */
export class CasinoBalance {
  readonly #player: Player;
  readonly #onWallet: (wallet: Wallet) => void;
  readonly #stopped = new AbortController();
  #timer: ReturnType<typeof setTimeout> | undefined;
  #reading: Promise<void> | undefined;
  #eagerUntilMS = 0;

  /** `onWallet` must ignore a wallet whose `walletSeq` is lower than that of the latest step. */
  constructor(player: Player, onWallet: (wallet: Wallet) => void) {
    this.#player = player;
    this.#onWallet = onWallet;
    for (const type of ["focus", "pageshow", "visibilitychange"]) {
      globalThis.addEventListener?.(type, this.#readIfVisible, { signal: this.#stopped.signal });
    }
    this.postpone();
  }

  /** Call it when the player opens the cashier, or a bet is refused for lack of funds. It reads the balance at once. */
  expectDeposit(): Promise<void> {
    this.#eagerUntilMS = Date.now() + eagerForMS;
    return this.#read();
  }

  /** Call it after each step, whose response has the balance. */
  postpone(): void {
    clearTimeout(this.#timer);
    if (this.#stopped.signal.aborted) return;
    this.#timer = setTimeout(this.#readIfVisible, jitter(Date.now() < this.#eagerUntilMS ? eagerEveryMS : idleEveryMS));
  }

  stop(): void {
    this.#stopped.abort();
    clearTimeout(this.#timer);
  }

  readonly #readIfVisible = (): void => {
    if (!globalThis.document?.hidden) void this.#read();
  };

  #read(): Promise<void> {
    this.#reading ??= this.#player.wallet({ signal: this.#stopped.signal }).then((read) => {
      this.#reading = undefined;
      this.postpone();
      if (read.effect === "applied") this.#onWallet(read.value);
    });
    return this.#reading;
  }
}
