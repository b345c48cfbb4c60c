import type { Bet, Failure, Player, PlayResponse, Session, Wallet, WalletChange } from "@edgereel/client";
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
  costMinor: bigint;
  winMinor: bigint;
  open: boolean;
  verdict?: Verdict;
}

export interface Gap {
  atMS: number;
  tookMS: number;
  from: string | undefined;
  to: string | undefined;
}

export const explain = ({ message, hint }: Failure) => `${message}. ${hint}`;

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
  trouble = "";
  onChange = () => {};

  #newest: { walletSeq: bigint; balanceMinor: bigint };
  /** The walletSeq of the wallet's last step, and of this page's last step in each session. */
  #stepSeq = 0n;
  readonly #ownSeq = new Map<Session, bigint>();

  constructor(
    readonly player: Player,
    readonly wallet: Wallet,
  ) {
    this.#newest = wallet;
    this.balanceMinor = wallet.balanceMinor;
    void this.#follow();
  }

  /**
   * Plays a step and retries until its outcome is known. The displayed balance changes only after `show` has
   * finished, so that it does not reveal the outcome early. `listedCostMinor` is used as the round's cost if
   * this page did not see the round's first step.
   */
  async step(
    session: Session,
    bet: Bet,
    listedCostMinor: bigint,
    show: (played: PlayResponse | undefined, roundCostMinor: bigint) => Promise<void>,
  ): Promise<boolean> {
    const [from, beganMS] = [this.player.node, performance.now()];
    this.#set({ busy: true, trouble: "", waitingSinceMS: beganMS });
    // If another tab has played, our step number is already used and the node would return that tab's round.
    if ("mode" in bet && this.#stepSeq > (this.#ownSeq.get(session) ?? 0n)) await session.refresh();
    let result = await session.play(bet);
    while (result.effect === "unknown") {
      this.#set({
        trouble: `The outcome is not known yet: ${result.message}. Retrying. You will not be charged twice.`,
      });
      await new Promise((resolve) => setTimeout(resolve, 1000));
      result = await session.settle();
    }
    const tookMS = performance.now() - beganMS;
    // Publish the duration to developer tools and observers, then clear it so that entries do not accumulate.
    performance.measure("step", { start: beganMS, duration: tookMS });
    performance.clearMeasures("step");
    if (tookMS > gapMS || from !== this.player.node) {
      this.gaps = [{ atMS: Date.now(), tookMS, from, to: this.player.node }, ...this.gaps].slice(0, historyLimit);
    }
    this.#set({
      tookMS,
      waitingSinceMS: undefined,
      trouble: result.effect === "applied" ? "" : `Nothing was staked: ${explain(result)}`,
    });
    const played = result.effect === "applied" ? result.value : undefined;
    const round = played && this.#roundOf(session, played, listedCostMinor);
    await show(played, round?.costMinor ?? 0n);
    if (round) this.#record(round, { bet, played });
    this.#set({ busy: false });
    return played !== undefined && !played.incident;
  }

  async verify(round: Round): Promise<void> {
    this.#set({ busy: true });
    round.verdict = await verify(this.player, round);
    this.#set({ busy: false });
  }

  #roundOf(session: Session, played: PlayResponse, listedCostMinor: bigint): Round {
    return (
      this.rounds.find(({ id }) => id === played.round) ?? {
        id: played.round,
        session,
        sessionID: session.id,
        steps: [],
        costMinor: played.costMinor || listedCostMinor,
        winMinor: 0n,
        open: true,
      }
    );
  }

  #record(round: Round, step: Step): void {
    const { played } = step;
    if (!this.rounds.includes(round)) this.rounds = [round, ...this.rounds].slice(0, historyLimit);
    this.#ownSeq.set(round.session, played.position.walletSeq);
    round.steps.push(step);
    round.winMinor = played.roundWinMinor;
    round.open = played.roundOpen;
    this.#saw({ walletSeq: played.position.walletSeq, balanceMinor: played.balanceMinor });
  }

  #saw(state: { walletSeq: bigint; balanceMinor: bigint }): void {
    if (state.walletSeq > this.#newest.walletSeq) this.#newest = state;
  }

  /** Watches the wallet for changes made elsewhere, such as a deposit. */
  async #follow(): Promise<void> {
    for await (const change of this.player.changes(this.wallet.walletSeq)) {
      if (change.effect !== "applied") return this.#set({ trouble: explain(change) });
      const { value } = change;
      if (value.kind !== "play" && value.changeMinor !== 0n)
        this.payments = [value, ...this.payments].slice(0, historyLimit);
      if (value.kind === "play" || value.kind === "incident") this.#stepSeq = value.walletSeq;
      this.#saw(value);
      if (!this.busy) this.#set({});
    }
  }

  #set(change: Partial<PlayState>): void {
    Object.assign(this, change);
    if (!this.busy) this.balanceMinor = this.#newest.balanceMinor;
    this.onChange();
  }
}
