import { needsRelaunch } from "../page/play.js";
import type { Player } from "../player.js";
import type { Failure } from "../result.js";
import type { OwedPayment, PlayResponse, Wallet, WalletChange } from "../schema.js";
import { jitter } from "../time.js";

const idleEveryMS = 20_000;
/** Money is likely to arrive for a while after `expectDeposit`, or after it was found to be owed. */
const eagerEveryMS = 3000;
const eagerForMS = 120_000;
/** How long a win may go unconfirmed. The next bet or a watch, which can lag by five seconds, usually comes first. */
const confirmWithinMS = 7000;

/** Reports whether a win or a refund is still on its way to the casino. */
export const isUndelivered = (delivery = "") => !["", "acknowledged", "settled", "ended"].includes(delivery);

/**
 * Follows the balance of a seamless wallet, and what the casino owes. A deposit or a late payment is not a change of
 * the wallet, so it can only be found by reading. A hidden page reads nothing, and neither does ordinary play.
 */
export class CasinoBalance {
  /** The balance to show. It includes a new win until that is found to be owed. */
  balanceMinor: bigint;
  /** What the casino has yet to pay. Show it apart from the balance. */
  owed: readonly OwedPayment[];

  readonly #player: Player;
  readonly #onWallet: (wallet: Wallet) => void;
  readonly #stopped = new AbortController();
  #timer: ReturnType<typeof setTimeout> | undefined;
  #reading: Promise<void> | undefined;
  #depositUntilMS = 0;
  #paymentUntilMS = performance.now() + eagerForMS;
  /** The wallet's sequence at `balanceMinor`. */
  #seq: bigint;
  /** Whether `balanceMinor` includes a win of which the page has not heard since. */
  #unconfirmed = false;

  /** `onWallet` runs after a read, unless a step has overtaken it. `wallet` is the one with which the page started. */
  constructor(player: Player, onWallet: (wallet: Wallet) => void, wallet?: Wallet) {
    this.#player = player;
    this.#onWallet = onWallet;
    this.balanceMinor = wallet?.balanceMinor ?? 0n;
    this.owed = wallet?.owed ?? [];
    this.#seq = wallet?.walletSeq ?? 0n;
    for (const type of ["focus", "pageshow", "visibilitychange"]) {
      globalThis.addEventListener?.(type, this.#readIfVisible, { signal: this.#stopped.signal });
    }
    this.postpone();
  }

  /** Call it when the player opens the cashier. It reads the balance at once. */
  expectDeposit(): Promise<void> {
    this.#depositUntilMS = performance.now() + eagerForMS;
    return this.#read();
  }

  /** Call it with the response to each step. */
  played(step: PlayResponse): void {
    const { walletSeq } = step.position;
    if (walletSeq > this.#seq) {
      // The cluster takes a bet only after the casino has acknowledged every earlier win.
      const placedBet = Boolean(step.costMinor || step.freeRound?.stakeMinor);
      if (placedBet) this.owed = this.owed.filter(({ kind }) => kind !== "win");
      this.#unconfirmed = !step.roundOpen && Boolean(step.roundWinMinor || step.incident);
      this.#advance(walletSeq, step.balanceMinor);
    }
    this.postpone();
  }

  /** Call it if a step fails. It reads the wallet if the casino was the cause. */
  async failed({ code, owed }: Failure): Promise<void> {
    if (code === "insufficient_funds") await this.expectDeposit();
    else if (owed || code === "casino_unavailable") await this.#read();
  }

  /** Call it with each of `player.changes`, if the page follows them. A paid win then needs no read. */
  changed({ walletSeq, balanceMinor, delivery }: WalletChange): void {
    if (walletSeq < this.#seq) return;
    if (isUndelivered(delivery)) {
      void this.#read();
      return;
    }
    if (walletSeq > this.#seq) this.#advance(walletSeq, balanceMinor);
    if (delivery) {
      this.#unconfirmed = false;
      this.postpone();
    }
  }

  /** Restarts the wait for the next read. Call it when a step begins. */
  postpone(): void {
    clearTimeout(this.#timer);
    if (this.#stopped.signal.aborted) return;
    this.#timer = setTimeout(this.#readIfVisible, jitter(this.#pauseMS));
  }

  stop(): void {
    this.#stopped.abort();
    clearTimeout(this.#timer);
  }

  get #pauseMS(): number {
    const eagerUntilMS = Math.max(this.#depositUntilMS, this.owed.length > 0 ? this.#paymentUntilMS : 0);
    if (performance.now() < eagerUntilMS) return eagerEveryMS;
    return this.#unconfirmed ? confirmWithinMS : idleEveryMS;
  }

  /** An operation's balance includes unpaid wins, so only a read can tell the balance while there are any. */
  #advance(walletSeq: bigint, balanceMinor: bigint): void {
    this.#seq = walletSeq;
    if (!this.owed.some(({ kind }) => kind === "win")) this.balanceMinor = balanceMinor;
    if (this.owed.length > 0) void this.#read();
  }

  readonly #readIfVisible = (): void => {
    if (!globalThis.document?.hidden) void this.#read();
  };

  #read(): Promise<void> {
    this.#reading ??= this.#player.wallet({ signal: this.#stopped.signal }).then((read) => {
      this.#reading = undefined;
      if (read.effect === "applied") this.#take(read.value);
      else if (needsRelaunch(read)) this.stop();
      this.postpone();
    });
    return this.#reading;
  }

  #take(wallet: Wallet): void {
    if (wallet.walletSeq < this.#seq) return;
    if (this.owed.length === 0) this.#paymentUntilMS = performance.now() + eagerForMS;
    this.#seq = wallet.walletSeq;
    this.#unconfirmed = false;
    this.balanceMinor = wallet.balanceMinor;
    this.owed = wallet.owed ?? [];
    this.#onWallet(wallet);
  }
}
