import { type Amount, fractionsOf } from "../page/amount.js";
import { actionsOf, costOf, exactCostOf, freeBet, modesAt, stakesOf } from "../page/bets.js";
import type { Game, Mode, PlayResponse } from "../schema.js";
import type { Bet, Session } from "../session.js";
import { Selection } from "./selection.js";

/** A mode that costs more than the stake, but at most this much, is an ante. A dearer one is a feature buy. */
const mostAnteX100 = 300;

export interface Wager {
  readonly mode: string;
  readonly stakeMinor: bigint;
  readonly grantId?: string;
}

/** One round of a mode that costs more than the stake. */
export interface Purchase extends Wager {
  readonly price: Amount;
}

export interface AutoplayLimits {
  readonly rounds: number;
  /** Autoplay starts no round that could take its costs less its wins above this amount. */
  readonly lossLimitMinor: bigint;
}

/** Why Autoplay stopped by itself. */
export type AutoplayEnd = "rounds" | "loss_limit" | "choice" | "bet_changed" | "reality_check" | "jackpot";

interface Autoplay {
  readonly wager: Wager;
  roundsLeft: number;
  lossLeftMinor: bigint;
  /** The round that was already open. Its win does not extend the loss limit. */
  readonly earlierRound: string | undefined;
}

/**
 * Decides what each button of a game bets. The stake never rises by itself. Spin and Autoplay cost at most the stake,
 * unless the page offers antes: any other dearer mode cannot be selected, only bought for one round.
 */
export class Controls {
  /** While this is true, Spin plays paid rounds and the player keeps their free rounds. */
  freeRoundsPostponed = false;
  /** Runs when Autoplay stops by itself, except after a failed step. Tell the player why. */
  onAutoplayEnd: (reason: AutoplayEnd) => void = () => {};

  readonly #game: Game;
  readonly #session: Session;
  readonly #selection: Selection;
  readonly #antes: boolean;
  #autoplay: Autoplay | undefined;

  /** With `antes`, they are `modes` instead of `purchases`. The page must then show what Spin costs. */
  constructor({ game, session }: { game: Game; session: Session }, { antes = false } = {}) {
    this.#game = game;
    this.#session = session;
    this.#selection = new Selection(game, session);
    this.#antes = antes;
  }

  /** The stakes to offer, in ascending order. The selected one stays listed if the rules allow only higher ones. */
  get stakes(): bigint[] {
    const levels = this.#levels;
    return levels[0] && this.#stakeMinor < levels[0] ? [this.#stakeMinor, ...levels] : levels;
  }

  /** The modes that can be selected. Most games have one. */
  get modes(): Mode[] {
    return this.#allowed.filter(({ costX100 }) => costX100 <= this.#mostSpinX100);
  }

  /** What the player can buy now. */
  get purchases(): Purchase[] {
    const stakeMinor = this.#stakeMinor;
    return this.#allowed
      .filter(({ costX100 }) => costX100 > this.#mostSpinX100 && !this.fixed)
      .map(({ name: mode }) => ({ mode, stakeMinor, price: exactCostOf(this.#game, { mode, stakeMinor }) }));
  }

  /** The stake and mode to display. The mode is "" if Spin can start no round. */
  get wager(): Wager {
    const next = this.#nextWager; // the selection must see an open round too
    return this.#session.openRound ?? next;
  }

  /** Whether an open round, free rounds or Autoplay determine the stake. */
  get fixed(): boolean {
    return Boolean(this.#session.openRound || this.wager.grantId || this.#autoplay);
  }

  select(change: Partial<Wager>): void {
    this.#selection.select(change);
  }

  /** Returns the bet of the Spin button, or undefined if the player has to choose or no round can start. */
  spin(): Bet | undefined {
    const { openRound } = this.#session;
    if (!openRound) return this.wager.mode ? this.wager : undefined;
    const [action, other] = actionsOf(this.#game, openRound);
    return action && !action.choices && !other ? { action: action.id } : undefined;
  }

  /** Returns the bet of a purchase if `confirm`, which must show its price, returns true and the offer still holds. */
  async buy(mode: string, confirm: (purchase: Purchase) => boolean | Promise<boolean>): Promise<Wager | undefined> {
    const find = () => this.purchases.find((purchase) => purchase.mode === mode);
    const shown = find();
    if (!shown || (await confirm(shown)) !== true) return undefined;
    const current = find();
    return current && fractionsOf(current.price) === fractionsOf(shown.price) ? current : undefined;
  }

  /** The rounds that Autoplay has left, including an open one. It is 0 if Autoplay is off. */
  get autoplayLeft(): number {
    return this.#autoplay?.roundsLeft ?? 0;
  }

  /** Starts Autoplay, which stops if the player leaves the page. It throws unless both limits are positive. */
  startAutoplay({ rounds, lossLimitMinor }: AutoplayLimits): void {
    if (!(Number.isInteger(rounds) && rounds > 0 && lossLimitMinor > 0n))
      throw new RangeError("Autoplay needs rounds and lossLimitMinor above 0");
    const { stakeMinor, grantId } = this.wager;
    this.#autoplay = {
      wager: { mode: this.#nextWager.mode, stakeMinor, grantId: grantId || undefined },
      roundsLeft: rounds,
      lossLeftMinor: lossLimitMinor,
      earlierRound: this.#session.openRound?.round,
    };
    // Back can restore a page from the browser's cache, with its timers still running.
    globalThis.addEventListener?.("pagehide", this.#leave);
  }

  stopAutoplay(): void {
    this.#autoplay = undefined;
    globalThis.removeEventListener?.("pagehide", this.#leave);
  }

  readonly #leave = () => this.stopAutoplay();

  /**
   * Plays Autoplay's next step with `play`, which returns the response or undefined after a failure. It returns false
   * if nothing was played. Autoplay stops at its limits, a choice, a jackpot, a reality check, a failure or a change
   * of the bet.
   */
  async autoplayStep(play: (bet: Bet) => Promise<PlayResponse | undefined>): Promise<boolean> {
    const [run, bet] = [this.#autoplay, this.spin()];
    let end = run && this.#endOf(run);
    const played = run && bet && !end ? await play(bet) : undefined;
    if (run && played) {
      run.lossLeftMinor -= played.costMinor;
      if (!played.roundOpen) run.roundsLeft--;
      if (!played.roundOpen && played.round !== run.earlierRound) run.lossLeftMinor += played.roundWinMinor;
      const wonJackpot = played.jackpot && played.costMinor && played.jackpot.prizeMinor > played.costMinor;
      if (!played.incident) end = wonJackpot ? "jackpot" : this.#endOf(run);
    }
    if (run && run === this.#autoplay && (!played || played.incident || end)) {
      this.stopAutoplay();
      if (end) this.onAutoplayEnd(end);
    }
    return played !== undefined;
  }

  #endOf({ wager, roundsLeft, lossLeftMinor }: Autoplay): AutoplayEnd | undefined {
    const { openRound, rules, realityCheck } = this.#session;
    if (rules?.presentation?.noAutoplay) return "bet_changed";
    if (openRound) return this.spin() ? undefined : "choice";
    if (roundsLeft <= 0) return "rounds";
    const next = this.#nextWager;
    const same = next.mode === wager.mode && next.stakeMinor === wager.stakeMinor && next.grantId === wager.grantId;
    if (!same || !next.mode || !(next.grantId || this.#levels.includes(next.stakeMinor))) return "bet_changed";
    if (realityCheck.due) return "reality_check";
    return (next.grantId ? 0n : costOf(this.#game, next)) > lossLeftMinor ? "loss_limit" : undefined;
  }

  get #stakeMinor(): bigint {
    return this.#selection.current.stakeMinor;
  }

  get #levels(): bigint[] {
    return stakesOf(this.#game, this.#session.rules).levelsMinor;
  }

  /** An ante that could not be switched off remains a purchase. */
  get #mostSpinX100(): number {
    return this.#antes && this.#allowed.some(({ costX100 }) => costX100 <= 100) ? mostAnteX100 : 100;
  }

  get #allowed(): Mode[] {
    const modes = this.#levels.length > 0 ? modesAt(this.#game, this.#session.rules, this.#stakeMinor) : [];
    return modes.sort((a, b) => a.costX100 - b.costX100);
  }

  get #nextWager(): Wager {
    const { modes } = this;
    const mode = modes.find(({ name }) => name === this.#selection.current.mode) ?? modes[0];
    const free = this.freeRoundsPostponed ? undefined : freeBet(this.#game, this.#session);
    return free ?? { mode: mode?.name ?? "", stakeMinor: this.#stakeMinor };
  }
}
