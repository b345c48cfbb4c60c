import { RealityCheck } from "./reality.js";
import {
  type Applied,
  applied,
  asNotApplied,
  type NotApplied,
  type Options,
  type Result,
  refusal,
  type Unknown,
} from "./result.js";
import {
  decidedCodes,
  type FreeRounds,
  finalCodes,
  type GameRules,
  type PlayerLimit,
  type PlayerRound,
  type PlayResponse,
  type Round,
  type Session as State,
} from "./schema.js";
import { commitmentOf, randomHex } from "./seed.js";
import { within } from "./time.js";
import type { Procedure, RequestOf, ResponseOf } from "./wire.js";

export type Ask = <P extends Procedure>(
  procedure: P,
  request: RequestOf<P>,
  options: Options & { unsure?: boolean; inRound?: boolean },
) => Promise<Result<ResponseOf<P>>>;

/**
 * Either a stake, which starts a round, or an action, which continues the open round. A stake with the `grantId` of
 * one of the session's `freeRounds` is either free or rejected.
 */
export type Bet = { mode: string; stakeMinor: bigint; grantId?: string } | { action: number; choice?: number };

/** The seed of a closed session. */
export interface Reveal {
  readonly session: string;
  readonly seed: string;
  readonly clientSeed: string;
  /** Whether the seed matches the session's commitment. */
  readonly matches: boolean;
  /**
   * Whether this client saw the commitment before it generated its own seed. It is false if another page
   * opened the session.
   */
  readonly committedFirst: boolean;
}

interface Pending {
  step: RequestOf<"Play">;
  unsure: boolean;
  jackpot?: boolean;
}

/** The error codes that mean that the session accepts no more steps. */
const endedCodes = ["session_expired", "unknown_session"];
/** The error codes that mean that this client's copy of the session is stale, and that the step can never apply. */
const staleCodes = [...endedCodes, "key_reused"];
/** How many step numbers one click may try. */
const clickAttempts = 3;
/** The longest time by which a look at the past may delay the game. */
const recallLimitMS = 3000;

/**
 * A player's session in one game. It numbers the steps, and opens a new session with new seeds if the current
 * one expires.
 */
export class Session {
  /** The seeds that were revealed so far, the oldest first. */
  readonly reveals: Reveal[] = [];
  readonly realityCheck: RealityCheck;
  readonly wallet: string;

  readonly #ask: Ask;
  readonly #game: string;
  /** For each client seed, the server's commitment that was received before the seed was generated. */
  readonly #shown = new Map<string, string>();
  #state: State | undefined;
  /** What has to happen before the next step: nothing, reading the wallet, or closing the session first. */
  #due: "step" | "read" | "close" = "read";
  /** The step whose outcome is unknown, and whether an earlier attempt may still reach the cluster. */
  #pending: Pending | undefined;
  #busy = false;
  #last: PlayResponse | undefined;
  #recentRounds: PlayerRound[] | undefined = [];
  #rules: GameRules | undefined;
  #limits: PlayerLimit[] = [];
  #freeRounds: FreeRounds[] = [];
  #roundBeganMS = -Infinity;
  /** Whether the ledger is known to compare request ids. Until then, the session is read again before each round. */
  #clicksCompared = false;

  constructor(ask: Ask, wallet: string, game: string) {
    this.#ask = ask;
    this.wallet = wallet;
    this.#game = game;
    const intervalMS = () => Number(this.rules?.realityCheckIntervalMs ?? 0n);
    this.realityCheck = new RealityCheck(intervalMS, wallet, async () => {
      const read = await ask("GetWallet", { wallet }, {});
      return read.effect === "applied" ? read.value.wallet : undefined;
    });
  }

  /** The session's id in the cluster, which also identifies it in `reveals`. */
  get id(): string | undefined {
    return this.#state?.session;
  }

  /** The round that is waiting for its next step, if any. */
  get openRound(): Round | undefined {
    return this.#state?.openRound;
  }

  /**
   * The response to the latest step. `sit` and `refresh` fetch it if a round is open, so that a reloaded page can
   * draw that round. It is undefined if they could not.
   */
  get last(): PlayResponse | undefined {
    return this.#last;
  }

  /** The game's latest rounds on any device, newest first, from `recall`. It is undefined if they are not known. */
  get recentRounds(): readonly PlayerRound[] | undefined {
    return this.#recentRounds;
  }

  /** The bet levels, modes, minimum spin time and presentation rules. */
  get rules(): GameRules | undefined {
    return this.#rules;
  }

  /** The player's loss and time limits. Call `refresh` to update how much of them is used. */
  get limits(): readonly PlayerLimit[] {
    return this.#limits;
  }

  /** The grants that have free rounds left in this game, oldest first. Call `refresh` to find new ones. */
  get freeRounds(): readonly FreeRounds[] {
    return this.#freeRounds.filter(({ games, roundsLeft }) => roundsLeft > 0 && games.includes(this.#game));
  }

  /** Returns a grant, even one that has recently ended, with its total. */
  grant(id: string): FreeRounds | undefined {
    return this.#freeRounds.find(({ grantId }) => grantId === id);
  }

  /** How much of the minimum spin time is left. If `play` is called sooner, it takes that much longer. */
  get waitMS(): number {
    if (this.openRound) return 0;
    return Math.max(0, this.#roundBeganMS + Number(this.rules?.minCycleMs ?? 0n) - performance.now());
  }

  /** Whether the outcome of the last step is still unknown. */
  get pending(): boolean {
    return this.#pending !== undefined;
  }

  /** Whether the pending step is known to wait for a jackpot's decision. That does not mean that it has won. */
  get jackpotPending(): boolean {
    return Boolean(this.#pending?.jackpot);
  }

  /** Plays the next step. If the result is "unknown", further steps are rejected until `settle` returns the outcome. */
  async play(bet: Bet, options: Options = {}): Promise<Result<PlayResponse>> {
    if (this.#busy || this.#pending) return stepPending;
    const fields =
      "action" in bet
        ? { action: bet.action, choice: bet.choice }
        : { mode: bet.mode, stakeMinor: bet.stakeMinor, grantId: bet.grantId || undefined };
    return this.#exclusively(async () => {
      const opens = !("action" in bet);
      if (opens && !this.#clicksCompared && this.#due === "step") this.#due = "read";
      for (let attempt = 1; ; attempt++) {
        const failed = (await this.#prepare(options)) ?? this.#notOffered(bet);
        if (failed) return failed;
        const step = { ...fields, wallet: this.wallet, session: this.#state?.session, step: this.#state?.nextStep };
        // Only a retry repeats the request id.
        this.#pending = { step: { ...step, requestId: randomHex() }, unsure: false };
        const played = await this.#decide(this.#pending, options);
        // An action is not repeated, because the player chose it on a screen that is now out of date.
        const stale = played.effect === "not_applied" && staleCodes.includes(played.code);
        if (!opens || !stale || attempt === clickAttempts) return played;
      }
    });
  }

  /** Retries the pending step. The cluster applies it at most once, however often it is retried. */
  async settle(options: Options = {}): Promise<Result<PlayResponse>> {
    const pending = this.#pending;
    if (this.#busy) return { ...stepPending, effect: "unknown" };
    if (!pending) return refusal("nothing_pending", "no step is pending", "Call play.");
    return this.#exclusively(() => this.#decide(pending, options));
  }

  /**
   * Closes the session and adds its seed to `reveals`. It fails if a round is open. The next `play` opens a
   * new session.
   */
  async close(options: Options = {}): Promise<Result<void>> {
    if (this.#busy || this.#pending) return stepPending;
    return this.#exclusively(() => this.#end(options));
  }

  /** Reloads the session's state from the cluster, unless a step is pending. It returns undefined on success. */
  async refresh(options: Options = {}): Promise<NotApplied | undefined> {
    if (this.#pending) return undefined;
    if (this.#busy) return { ...stepPending, effect: "not_applied_retryable" };
    if (this.#due === "step") this.#due = "read";
    return this.#exclusively(async () => {
      const failed = (await this.#prepare(options)) ?? (await this.#awaitJackpot(options));
      if (!failed) await this.#restoreLast(options);
      return failed;
    });
  }

  /** Returns the response to an earlier step of `session`, by default the current one. Steps are numbered from 1. */
  async lookUp(
    step: bigint,
    { session = this.id, ...options }: Options & { session?: string | undefined } = {},
  ): Promise<Applied<PlayResponse> | NotApplied> {
    const read = await this.#ask("LookUpStep", { wallet: this.wallet, session, step }, options);
    return read.effect === "applied" ? read : asNotApplied(read);
  }

  /** Reads `recentRounds`, from which `Controls` takes the player's last stake. `launch` calls it. */
  async recall({ signal }: Options = {}): Promise<void> {
    const request = { wallet: this.wallet, game: this.#game };
    const read = await within(recallLimitMS, [signal], (soon) =>
      this.#ask("ListPlayerRounds", request, { signal: soon }),
    );
    const known = read.effect === "applied" && (read.value.rounds.length > 0 || !read.value.nextCursor);
    this.#recentRounds = known ? read.value.rounds : undefined;
  }

  /** Call it after `recall`. It returns the step that ended the latest round, if there is one and it can be read soon. */
  async lastResult(): Promise<PlayResponse | undefined> {
    const [round] = this.#recentRounds ?? [];
    if (this.openRound) return undefined;
    const session = round?.session || this.id;
    let step = session === this.id ? (this.#state?.nextStep ?? 1n) - 1n : 0n;
    if (round?.lastStep && round.lastStep > step) step = round.lastStep;
    if (!step) return undefined;
    const read = await within(recallLimitMS, [], (signal) => this.lookUp(step, { session, signal }));
    if (read.effect !== "applied" || read.value.roundOpen) return undefined;
    return !round || read.value.round === round.round ? read.value : undefined;
  }

  /** A round that waits for a jackpot has no result to show and takes no step. Looking it up waits for the decision. */
  async #awaitJackpot(options: Options): Promise<NotApplied | undefined> {
    if (!this.#state?.openRound?.jackpotPending) return undefined;
    this.#due = "read";
    const read = await this.lookUp(this.#state.nextStep - 1n, options);
    if (read.effect !== "applied") return read;
    this.#last = read.value;
    return this.#prepare(options);
  }

  /** A failure is ignored, because the player must be able to finish a round even without its screen. */
  async #restoreLast(options: Options): Promise<void> {
    const [round, step] = [this.openRound?.round, (this.#state?.nextStep ?? 1n) - 1n];
    if (this.#last?.step === step && (this.#last.roundOpen ? this.#last.round : undefined) === round) return;
    const read = round ? await this.lookUp(step, options) : undefined;
    this.#last = read?.effect === "applied" && read.value.round === round ? read.value : undefined;
  }

  async #exclusively<T>(work: () => Promise<T>): Promise<T> {
    this.#busy = true;
    try {
      return await work();
    } finally {
      this.#busy = false;
    }
  }

  /**
   * Ensures that a session is open. It looks for an existing one first, which also covers a lost response to
   * OpenSession.
   */
  async #prepare(options: Options): Promise<NotApplied | undefined> {
    if (this.#due === "close") {
      const closed = await this.#end(options);
      if (closed.effect !== "applied" && closed.code !== "round_open") return asNotApplied(closed);
    }
    for (let tries = 0; this.#due !== "step"; tries++) {
      if (tries === 3)
        return refusal(
          "session_exists",
          "another client keeps opening and closing sessions",
          "Play from one client at a time.",
        );
      const found = await this.#findOrOpen(options);
      if (found.effect !== "applied") {
        if (found.code === "session_exists" || found.code === "commitment_changed") continue;
        return asNotApplied(found);
      }
      if (found.value.closed) continue;
      const shown = this.#shown.get(found.value.clientSeed);
      this.#state = found.value;
      this.#rules = found.value.rules ?? this.#rules;
      if (shown && shown !== found.value.commitment) {
        this.#due = "close";
        await this.#end(options); // otherwise a page reload would resume this session
        return refusal(
          "commitment_broken",
          "the session's seed commitment differs from the one announced",
          "Report this node to the operator.",
        );
      }
      this.#due = "step";
    }
    return undefined;
  }

  /**
   * Rejects a bet locally if the open round does not offer it. If such a request were sent and lost, its
   * outcome would stay unknown, because a session with an open round cannot be closed.
   */
  #notOffered(bet: Bet): NotApplied | undefined {
    const round = this.openRound;
    if (!round || round.frozen) return undefined;
    if ("action" in bet && bet.action === (bet.action & 31) && round.nextActions & (1 << bet.action)) return undefined;
    this.#due = "read"; // another client or the operator may have advanced the round
    const code = "action" in bet ? "action_not_allowed" : "bad_stake";
    return refusal(code, "the open round does not offer this bet", "Play one of openRound.nextActions.");
  }

  async #findOrOpen(options: Options): Promise<Result<State>> {
    const read = await this.#ask("GetWallet", { wallet: this.wallet, commitNext: true }, options);
    if (read.effect !== "applied") return read;
    const { sessions, nextCommitment: commitment, limits, realityCheck, endedFreeRounds = [] } = read.value.wallet;
    const freeRounds = [...read.value.wallet.freeRounds, ...endedFreeRounds];
    this.#limits = limits;
    this.realityCheck.update(realityCheck);
    const open = sessions.find((session) => session.game === this.#game);
    const sawAllSteps = open?.session === this.id && open?.nextStep === this.#state?.nextStep;
    const ended = this.#freeRounds.filter((old) => sawAllSteps && !freeRounds.some((f) => f.grantId === old.grantId));
    this.#freeRounds = [...freeRounds, ...ended.map((grant) => ({ ...grant, roundsLeft: 0 }))];
    if (open) return applied(open);
    const clientSeed = randomHex();
    this.#shown.set(clientSeed, commitment);
    const request = { wallet: this.wallet, game: this.#game, key: randomHex(), clientSeed, commitment };
    const opened = await this.#ask("OpenSession", request, options);
    if (opened.effect !== "applied") return opened;
    this.realityCheck.update(opened.value.realityCheck);
    return applied({ ...opened.value.session, clientSeed });
  }

  async #decide(pending: Pending, options: Options): Promise<Result<PlayResponse>> {
    const { step, unsure } = pending;
    let played = await this.#ask("Play", step, { ...options, unsure, inRound: this.openRound !== undefined });
    if (played.effect === "unknown" && played.refused) played = await this.#resolveRejected(step, played, options);
    if (played.effect === "unknown") {
      pending.unsure = true;
      pending.jackpot ||= played.code === "jackpot_pending";
      return { ...played, hint: played.code.startsWith("token_") ? "Call renew, then settle." : "Call settle." };
    }
    this.#pending = undefined;
    if (played.effect === "applied") {
      this.#advance(step, played.value);
    } else if (endedCodes.includes(played.code)) {
      this.#due = "close";
      this.#state &&= { ...this.#state, openRound: undefined }; // a session never ends with an open round
    } else if (played.effect === "not_applied" && this.#due === "step") {
      this.#due = "read"; // another client or the operator may have changed the session
    }
    return played;
  }

  /**
   * Resolves a step that was rejected while an earlier attempt may still be in flight. It closes the session,
   * so that the cluster also rejects the earlier attempt, and then retries to learn the final outcome.
   */
  async #resolveRejected(step: RequestOf<"Play">, refused: Unknown, options: Options): Promise<Result<PlayResponse>> {
    const final: NotApplied = { ...asNotApplied(refused), effect: "not_applied" };
    if (!step.stakeMinor && refused.code === "action_not_allowed") return final; // a step's actions never change
    const closed = await this.#end(options);
    if (closed.effect !== "applied" && closed.code !== "round_open") return refused; // the step may have opened a round
    const retry = () => this.#ask("Play", step, { ...options, unsure: true });
    let played = await retry();
    // A retry that meets the bet of a late attempt shares its refusal. Only the next one finds the session closed.
    const sharedRefusal = played.effect === "unknown" && played.refused && played.code.startsWith("casino_");
    if (sharedRefusal) played = await retry();
    return played.effect === "not_applied" ? final : played;
  }

  /** Updates the local state to match the cluster's state after a step. */
  #advance(step: RequestOf<"Play">, played: PlayResponse): void {
    const { mode = "", stakeMinor = 0n, grantId = "" } = this.openRound ?? step;
    if (!this.openRound) this.#roundBeganMS = performance.now();
    this.#last = played;
    this.#clicksCompared = played.realityCheck !== undefined; // both came with ledger version 6
    if (played.realityCheck) this.realityCheck.update(played.realityCheck);
    this.#freeRounds = this.#freeRounds.map((grant) =>
      grant.grantId === played.freeRound?.grantId
        ? {
            ...grant,
            roundsLeft: played.freeRound.roundsLeft,
            roundsPlayed: grant.roundsPlayed + (this.openRound ? 0 : 1),
            wonMinor: grant.wonMinor + played.winMinor,
          }
        : grant,
    );
    const { round, moduleDigest, nextActions, roundWinMinor: winSoFarMinor } = played;
    const open = {
      round,
      moduleDigest,
      mode,
      stakeMinor,
      grantId,
      winSoFarMinor,
      winSoFarFraction: played.roundWinFraction,
      nextActions,
      frozen: played.incident !== "",
      casinoRound: played.casinoRound,
      jackpot: played.jackpot,
      jackpotPending: false,
    };
    this.#state &&= { ...this.#state, nextStep: played.step + 1n, openRound: played.roundOpen ? open : undefined };
  }

  /** Closes the session in the cluster and records the revealed seed. */
  async #end(options: Options): Promise<Result<void>> {
    if (!this.#state) return applied(undefined);
    const { session, clientSeed, commitment } = this.#state;
    const closed = await this.#ask("CloseSession", { wallet: this.wallet, session }, options);
    if (closed.effect === "applied") {
      const { seed } = closed.value;
      const matches = (await commitmentOf(seed)) === commitment;
      this.reveals.push({
        session,
        seed,
        clientSeed,
        matches,
        committedFirst: this.#shown.get(clientSeed) === commitment,
      });
    } else if (!finalCodes.includes(closed.code) && !decidedCodes.includes(closed.code)) {
      if (closed.effect === "unknown") this.#due = "close"; // retry the close to obtain the seed
      return closed; // the codes excluded above mean that the session had already ended
    }
    this.#state = undefined;
    this.#due = "read";
    return applied(undefined);
  }
}

const stepPending = refusal(
  "step_pending",
  "the last call has no outcome yet",
  "Wait for that call. If it returns unknown, call settle.",
);
