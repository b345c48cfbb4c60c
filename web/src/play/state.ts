import type {
  Bet,
  Failure,
  Game,
  Jackpot,
  JackpotPrize,
  OwedPayment,
  Player,
  PlayerRound,
  PlayResponse,
  Session,
  Wallet,
  WalletChange,
} from "@edgereel/client";
import { CasinoBalance, Lobby, Pots } from "@edgereel/client/game";
import {
  type Amount,
  formatMoney,
  fractionsOf,
  fractionsPerMinor,
  type LaunchedGame,
  needsRelaunch,
  playUntilKnown,
  roundWinOf,
} from "@edgereel/client/page";
import { tierNameOf } from "../common/tiers";
import type { Step } from "../verify/replay";
import { describeLossLimit } from "./advice";
import { saveProof } from "./proof";
import { Seen } from "./seen";
import { describeFailure, language } from "./texts";
import { type Verdict, verify } from "./verify";

/** A step that takes longer than this is listed as a gap in play. */
export const gapMS = 300;
/** The maximum length of the lists of rounds, gaps and payments. */
const historyLimit = 50;

export interface Round {
  id: string;
  session: Session;
  sessionID: string | undefined;
  timeMS: bigint;
  game: string;
  /** Whether the session's previous step was played without this page. */
  afterGap: boolean;
  steps: Step[];
  costMinor: Amount;
  winMinor: Amount;
  jackpot?: JackpotPrize | undefined;
  open: boolean;
  verdict?: Verdict;
}

/** Returns the listed cost, unless the debit differs from it by more than the wallet's carry explains. */
function roundCost(debitMinor: bigint, listed: Amount): Amount {
  const wholeDifference = (fractionsOf(debitMinor) - fractionsOf(listed)) / fractionsPerMinor;
  return debitMinor && wholeDifference ? debitMinor : listed;
}

/** What the notice about a finished round needs. */
export type Ending = Pick<PlayerRound, "round" | "paidMinor" | "resolution" | "delivery" | "jackpot">;

export interface Gap {
  atMS: number;
  tookMS: number;
  from: string | undefined;
  to: string | undefined;
}

/** The state of one player on this page. Lists are ordered newest first. */
export class PlayState {
  balanceMinor: bigint;
  /** What a seamless casino has yet to pay. It changes together with `balanceMinor`. */
  owed: readonly OwedPayment[];
  rounds: Round[] = [];
  gaps: Gap[] = [];
  payments: WalletChange[] = [];
  /** Whether a step or a verification is in progress. */
  busy = false;
  /** Whether the result of a step has yet to be shown. The minimum spin time can keep the page busy for longer. */
  spinning = false;
  verifying = false;
  /** When the pending step was sent, and how long the previous step took. */
  waitingSinceMS: number | undefined;
  tookMS: number | undefined;
  /** Why the last step was not played, or why Autoplay stopped. */
  trouble = "";
  needsDeposit = false;
  /** Why this page cannot continue, or "" if it can. */
  ended = "";
  /** Set until the player has seen that a round ended without this page, or that its jackpot was paid. */
  finished: { result?: Ending | undefined } | undefined;
  /** The step that ended the game's latest round, if this page did not play it. */
  previous: { played: PlayResponse; costMinor: Amount | undefined; sessionID: string | undefined } | undefined;
  finishedElsewhere: (PlayerRound & { game: string })[] = [];
  /** The game on the screen. */
  current: { game: Game; session: Session; seen: Seen } | undefined;
  readonly lobby: Lobby;
  readonly pots: Pots;
  onChange = () => {};
  /** Runs when another window has played a step of the game on the screen. */
  onOtherWindow = () => {};

  #newest: { walletSeq: bigint; balanceMinor: bigint };
  /** Settles when no refresh is running. A session accepts one call at a time. */
  #refreshed: Promise<unknown> = Promise.resolve();
  /** Whether the operator has changed the wallet since the session was last read. */
  #stale = false;
  /** Whether a step that was sent before a reload can still arrive, and whether one may have. */
  #lateStep: "possible" | "arrived" | "no" = "possible";
  /** Whether `trouble` says that the casino has to pay before the next bet. */
  #awaitsPayment = false;
  readonly #casino: CasinoBalance | undefined;

  constructor(
    readonly player: Player,
    readonly wallet: Wallet,
    readonly launched?: LaunchedGame,
  ) {
    this.#newest = wallet;
    this.balanceMinor = wallet.balanceMinor;
    this.owed = wallet.owed ?? [];
    this.lobby = new Lobby(launched ?? { lobbyURL: "#lobby" });
    this.lobby.onChange = () => this.onChange();
    this.pots = new Pots(player, { currency: wallet.currency, game: launched?.game.id });
    this.pots.onChange = () => this.onChange();
    if (wallet.seamless) this.#casino = new CasinoBalance(player, () => this.#sawCasino(), wallet);
    this.lobby.onCashier = () => void this.#casino?.expectDeposit();
    if (!launched?.demo) void this.#follow();
  }

  readonly money = (minor: Amount) => formatMoney(minor, this.wallet, language);

  readonly tierName = (prize: JackpotPrize) =>
    tierNameOf(prize, [...this.pots.jackpots, this.current?.session.rules?.jackpot]);

  get canPlay(): boolean {
    return !this.busy && !this.ended && !this.finished && !this.lobby.paused;
  }

  jackpotOf(game: Game): Jackpot | undefined {
    return this.pots.jackpots.find(({ pool }) => pool?.games.includes(game.id));
  }

  /** Returns the state of a round's payment if the casino still owes it, and otherwise "". */
  unpaid(round: string | undefined): string {
    return this.owed.find((payment) => payment.round === round)?.delivery ?? "";
  }

  tell(trouble: string): void {
    this.#awaitsPayment = false;
    this.#set({ trouble, needsDeposit: false });
  }

  /** Puts a game on the screen, with what the player has missed in it. Call `session.recall` first. */
  async enter(game: Game, session: Session): Promise<void> {
    this.current = { game, session, seen: new Seen(session.wallet, game.id) };
    this.trouble = "";
    this.finished = undefined;
    await this.#catchUp();
  }

  /** Tells the lobby the result that the notice about a finished round shows. */
  reportFinished(): void {
    if (!this.finished?.result) return;
    const { round, resolution, paidMinor, jackpot } = this.finished.result;
    const roundWinMinor = resolution === "refund" ? (jackpot?.prizeMinor ?? 0n) : paidMinor;
    this.lobby.shown({ round, roundOpen: false, roundWinMinor, jackpot });
  }

  dismissFinished(): void {
    const round = this.finished?.result?.round;
    if (round) this.current?.seen.mark({ announced: round, missed: "" });
    this.#set({ finished: undefined, trouble: "" });
  }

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
  ): Promise<PlayResponse | undefined> {
    const game = this.current?.game.id ?? "";
    const [from, beganMS, seen] = [this.player.node, performance.now(), this.current?.seen];
    this.#set({ busy: true, spinning: true, trouble: "", waitingSinceMS: beganMS });
    this.#casino?.postpone();
    await this.#refreshed;
    this.previous = undefined;
    this.#lateStep = "no";
    const openBefore = session.openRound?.round;
    const { walletSeq, balanceMinor } = this.#newest;
    const before = this.wallet.seamless ? undefined : { walletSeq, balanceMinor };
    const result = await playUntilKnown(session, bet);
    const tookMS = performance.now() - beganMS;
    // Publish the duration to developer tools and observers, then clear it so that entries do not accumulate.
    performance.measure("step", { start: beganMS, duration: tookMS });
    performance.clearMeasures("step");
    if (tookMS > gapMS || from !== this.player.node) {
      this.gaps = [{ atMS: Date.now(), tookMS, from, to: this.player.node }, ...this.gaps].slice(0, historyLimit);
    }
    this.#set({ tookMS, waitingSinceMS: undefined });
    if (result.effect === "applied") {
      this.#casino?.played(result.value);
    } else {
      const reading = this.#casino?.failed(result);
      // The message names the balance, which the player may have spent elsewhere in the casino.
      if (result.code === "insufficient_funds") await reading;
      this.#fail(result, listedCostMinor);
    }
    // After a rejection, the rules or the open round may differ from what the page shows.
    if (result.effect === "not_applied" && !this.ended) await this.#reread(openBefore);
    if (result.effect === "not_applied" && result.limit?.endsWith("_loss") && this.current)
      this.#set({ trouble: describeLossLimit(result, this.current, listedCostMinor, this.money) });
    const played = result.effect === "applied" ? result.value : undefined;
    const round = played && this.#roundOf(game, session, played, listedCostMinor);
    if (played) this.lobby.played(played);
    // A prize resets its pot, and a draw can reveal a new pool.
    if (played?.jackpotTerms?.length && (played.jackpot || this.pots.jackpots.length === 0)) void this.pots.follow();
    await show(played, round?.costMinor ?? 0n);
    if (played?.jackpot && played.costMinor) void this.pots.follow(); // the node may not have known the award yet
    if (round) this.#record(round, { bet, played, before });
    if (played?.jackpot && !played.roundOpen && seen === this.current?.seen) seen?.mark({ announced: played.round });
    this.#set({ spinning: false });
    while (session.waitMS > 0) await new Promise((resolve) => setTimeout(resolve, session.waitMS));
    await this.launched?.followRelease();
    this.#set({ busy: false });
    return played;
  }

  async verify(round: Round): Promise<void> {
    this.#set({ busy: true, verifying: true });
    await this.#refreshed;
    round.verdict = await verify(this.player, round);
    this.#set({ busy: false, verifying: false });
  }

  async saveProof(session: Session, id: string, own?: Round): Promise<Verdict> {
    this.#set({ busy: true, verifying: true });
    await this.#refreshed;
    const verdict = await saveProof(this.player, session, id, own);
    this.#set({ busy: false, verifying: false });
    return verdict;
  }

  /** Reads the session again. If its open round has ended without this page, it looks up the result. */
  async #reread(open = this.current?.session.openRound?.round): Promise<void> {
    if (!this.current) return;
    const { session, seen } = this.current;
    const { last } = session;
    const failure = await session.refresh();
    if (failure && needsRelaunch(failure)) return this.#fail(failure);
    if (session.last !== last) this.onOtherWindow();
    if (open && open !== session.openRound?.round) {
      seen.mark({ missed: open });
      // The notice comes first, because Spin costs money again from now on.
      this.#set({ finished: {}, trouble: "", rounds: this.rounds.filter(({ id }) => id !== open) });
    } else if (this.#lateStep !== "arrived") return;
    this.#lateStep = "no";
    await session.recall();
    await this.#catchUp();
    this.reportFinished();
  }

  /** Finds the last result, and the notice that the player is owed. A later round shows that they have had any older one. */
  async #catchUp(): Promise<void> {
    const { current } = this;
    const played = await current?.session.lastResult();
    if (!current || current !== this.current) return;
    const { game, session, seen } = current;
    const [latest] = session.recentRounds ?? [];
    const costMinor = latest?.costMinor ?? (played?.costMinor || undefined); // a bonus's last step costs nothing
    this.previous = played && { played, costMinor, sessionID: latest?.session || session.id };
    const missed = session.recentRounds?.find(({ round }) => round === seen.marks.missed);
    if (missed) this.finishedElsewhere.push({ ...missed, game: game.id });
    const ending = latest ?? (played && { ...played, paidMinor: played.roundWinMinor, resolution: "", delivery: "" });
    const unusual =
      !session.openRound && (ending?.jackpot || ending?.resolution) && ending.round !== seen.marks.announced;
    if (missed || unusual) this.finished = { result: unusual ? ending : missed };
  }

  #fail(failure: Failure, costMinor: Amount = 0n): void {
    const amounts = { cost: this.money(costMinor), balance: this.money(this.#funds.balanceMinor) };
    const text = describeFailure(failure, amounts);
    if (needsRelaunch(failure) && !this.ended) this.lobby.stopped(failure.code);
    this.#awaitsPayment = Boolean(failure.owed);
    this.needsDeposit = failure.code === "insufficient_funds" && !this.launched?.demo;
    this.#set(needsRelaunch(failure) ? { ended: text } : { trouble: text });
  }

  #roundOf(game: string, session: Session, played: PlayResponse, listedCostMinor: Amount): Round {
    const lastStep = this.rounds.find(({ sessionID }) => sessionID === session.id)?.steps.at(-1)?.played.step ?? 0n;
    return (
      this.rounds.find(({ id }) => id === played.round) ?? {
        id: played.round,
        session,
        sessionID: session.id,
        timeMS: played.position.shardTimeMs,
        game,
        afterGap: played.step !== lastStep + 1n,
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
    round.jackpot = played.jackpot;
    round.open = played.roundOpen;
    this.lobby.shown(played);
    this.#saw({ walletSeq: played.position.walletSeq, balanceMinor: played.balanceMinor });
    this.#set(this.#funds);
  }

  /** The newest figures, which the screen does not show during a step. */
  get #funds(): Pick<PlayState, "balanceMinor" | "owed"> {
    return { balanceMinor: (this.#casino ?? this.#newest).balanceMinor, owed: this.#casino?.owed ?? [] };
  }

  #saw(state: { walletSeq: bigint; balanceMinor: bigint }): void {
    // A demo wallet starts again from its first operation after a failover.
    if (this.launched?.demo || state.walletSeq > this.#newest.walletSeq) this.#newest = state;
  }

  /** The casino's balance can change without an operation of the wallet. */
  #sawCasino(): void {
    const { balanceMinor, owed } = this.#funds;
    const deposited = this.needsDeposit && balanceMinor !== this.balanceMinor;
    const paid = this.#awaitsPayment && owed.length === 0;
    if (deposited || paid) this.trouble = "";
    if (!this.busy) this.#set({});
  }

  /** Watches the wallet for changes made elsewhere, such as a deposit. */
  async #follow(): Promise<void> {
    for await (const change of this.player.changes(this.wallet.walletSeq)) {
      if (change.effect !== "applied") {
        if (needsRelaunch(change) && !this.ended) this.#fail(change);
        return;
      }
      const { value } = change;
      if (value.kind !== "play" && value.kind !== "pay_jackpot" && value.changeMinor !== 0n) {
        this.payments = [value, ...this.payments].slice(0, historyLimit);
        this.trouble = ""; // it may name the old balance
      }
      this.#stale ||= value.kind.endsWith("free_rounds") || value.kind.endsWith("limits");
      // The sweep or another window may have finished the open round.
      if (!this.busy && this.current?.session.openRound) this.#stale ||= value.walletSeq > this.#newest.walletSeq;
      if (value.kind === "play" && this.#lateStep === "possible") [this.#lateStep, this.#stale] = ["arrived", true];
      this.#saw(value);
      this.#casino?.changed(value);
      if (!this.busy) this.#set({});
    }
  }

  #set(change: Partial<PlayState>): void {
    Object.assign(this, change);
    if (!this.busy) Object.assign(this, this.#funds);
    this.lobby.balance(this.balanceMinor);
    if (!this.busy && this.#stale) {
      this.#stale = false;
      this.#refreshed = this.#refreshed.then(() => this.#reread()).then(() => this.onChange());
    }
    this.onChange();
  }
}
