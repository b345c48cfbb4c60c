import type { Bet, Failure, Player, PlayResponse, Session, Wallet, WalletChange } from "@edgereel/client";
import {
  type Amount,
  explain,
  formatMoney,
  fractionsOf,
  fractionsPerMinor,
  type LaunchedGame,
  needsRelaunch,
  playUntilKnown,
  roundWinOf,
} from "@edgereel/client/page";
import type { Step } from "../verify/replay";
import { type Verdict, verify } from "./verify";

/** A step that takes longer than this is listed as a gap in play. */
export const gapMS = 300;
/** The maximum length of the lists of rounds, gaps and payments. */
const historyLimit = 50;

export interface Round {
  id: string;
  session: Session;
  sessionID: string | undefined;
  steps: Step[];
  costMinor: Amount;
  winMinor: Amount;
  open: boolean;
  verdict?: Verdict;
}

/** Returns the listed cost, unless the debit differs from it by more than the wallet's carry explains. */
function roundCost(debitMinor: bigint, listed: Amount): Amount {
  const wholeDifference = (fractionsOf(debitMinor) - fractionsOf(listed)) / fractionsPerMinor;
  return debitMinor && wholeDifference ? debitMinor : listed;
}

export interface Gap {
  atMS: number;
  tookMS: number;
  from: string | undefined;
  to: string | undefined;
}

/** The state of one player on this page. Lists are ordered newest first. */
export class PlayState {
  balanceMinor: bigint;
  rounds: Round[] = [];
  gaps: Gap[] = [];
  payments: WalletChange[] = [];
  /** Whether a step or a verification is in progress. */
  busy = false;
  /** When the pending step was sent, and how long the previous step took. */
  waitingSinceMS: number | undefined;
  tookMS: number | undefined;
  /** Why the last step was not played. */
  trouble = "";
  /** Why this page cannot continue, or "" if it can. */
  ended = "";
  /** The session of the game on the screen. */
  session: Session | undefined;
  onChange = () => {};

  #newest: { walletSeq: bigint; balanceMinor: bigint };
  /** Settles when no refresh is running. A session accepts one call at a time. */
  #refreshed: Promise<unknown> = Promise.resolve();
  /** Whether the operator has changed the wallet since the session was last read. */
  #stale = false;

  constructor(
    readonly player: Player,
    readonly wallet: Wallet,
    readonly launched?: LaunchedGame,
  ) {
    this.#newest = wallet;
    this.balanceMinor = wallet.balanceMinor;
    if (!launched?.demo) void this.#follow();
  }

  readonly money = (minor: Amount) => formatMoney(minor, this.wallet, this.launched?.language);

  /** Reads the session's rules, limits and free rounds again, as soon as no step is in progress. */
  refresh(): void {
    this.#stale = true;
    this.#set({});
  }

  /**
   * Plays a step and retries until its outcome is known. The displayed balance changes only after `show` has
   * finished, so that it does not reveal the outcome early. `listedCostMinor` is used as the round's cost if
   * this page did not see the round's first step.
   */
  async step(
    session: Session,
    bet: Bet,
    listedCostMinor: Amount,
    show: (played: PlayResponse | undefined, roundCostMinor: Amount) => Promise<void>,
  ): Promise<boolean> {
    const [from, beganMS] = [this.player.node, performance.now()];
    this.#set({ busy: true, trouble: "", waitingSinceMS: beganMS });
    await this.#refreshed;
    const result = await playUntilKnown(session, bet);
    const tookMS = performance.now() - beganMS;
    // Publish the duration to developer tools and observers, then clear it so that entries do not accumulate.
    performance.measure("step", { start: beganMS, duration: tookMS });
    performance.clearMeasures("step");
    if (tookMS > gapMS || from !== this.player.node) {
      this.gaps = [{ atMS: Date.now(), tookMS, from, to: this.player.node }, ...this.gaps].slice(0, historyLimit);
    }
    this.#set({ tookMS, waitingSinceMS: undefined });
    if (result.effect !== "applied") this.#fail(result, listedCostMinor);
    // After a rejection, the rules or the open round may differ from what the page shows.
    if (result.effect === "not_applied" && !this.ended) await session.refresh();
    const played = result.effect === "applied" ? result.value : undefined;
    const round = played && this.#roundOf(session, played, listedCostMinor);
    await show(played, round?.costMinor ?? 0n);
    if (round) this.#record(round, { bet, played });
    while (session.waitMS > 0) await new Promise((resolve) => setTimeout(resolve, session.waitMS));
    await this.launched?.followRelease();
    this.#set({ busy: false });
    return played !== undefined && !played.incident;
  }

  async verify(round: Round): Promise<void> {
    this.#set({ busy: true });
    await this.#refreshed;
    round.verdict = await verify(this.player, round);
    this.#set({ busy: false });
  }

  #fail(failure: Failure, costMinor: Amount = 0n): void {
    const amounts = { cost: this.money(costMinor), balance: this.money(this.#newest.balanceMinor) };
    const text = explain(failure, { language: this.launched?.language, amounts });
    this.#set(needsRelaunch(failure) ? { ended: text } : { trouble: text });
  }

  #roundOf(session: Session, played: PlayResponse, listedCostMinor: Amount): Round {
    return (
      this.rounds.find(({ id }) => id === played.round) ?? {
        id: played.round,
        session,
        sessionID: session.id,
        steps: [],
        costMinor: roundCost(played.costMinor, listedCostMinor),
        winMinor: 0n,
        open: true,
      }
    );
  }

  #record(round: Round, step: Step): void {
    const { played } = step;
    if (!this.rounds.includes(round)) this.rounds = [round, ...this.rounds].slice(0, historyLimit);
    round.steps.push(step);
    round.winMinor = roundWinOf(played);
    round.open = played.roundOpen;
    this.#saw({ walletSeq: played.position.walletSeq, balanceMinor: played.balanceMinor });
    this.#set({ balanceMinor: this.#newest.balanceMinor });
  }

  #saw(state: { walletSeq: bigint; balanceMinor: bigint }): void {
    // A demo wallet starts again from its first operation after a failover.
    if (this.launched?.demo || state.walletSeq > this.#newest.walletSeq) this.#newest = state;
  }

  /** Watches the wallet for changes made elsewhere, such as a deposit. */
  async #follow(): Promise<void> {
    for await (const change of this.player.changes(this.wallet.walletSeq)) {
      if (change.effect !== "applied") {
        if (needsRelaunch(change) && !this.ended) this.#fail(change);
        return;
      }
      const { value } = change;
      if (value.kind !== "play" && value.changeMinor !== 0n) {
        this.payments = [value, ...this.payments].slice(0, historyLimit);
        this.trouble = ""; // it may name the old balance
      }
      this.#stale ||= value.kind.endsWith("free_rounds");
      this.#saw(value);
      if (!this.busy) this.#set({});
    }
  }

  #set(change: Partial<PlayState>): void {
    Object.assign(this, change);
    if (!this.busy) this.balanceMinor = this.#newest.balanceMinor;
    if (!this.busy && this.#stale) {
      this.#stale = false;
      this.#refreshed = this.#refreshed.then(() => this.session?.refresh()).then(() => this.onChange());
    }
    this.onChange();
  }
}
