import { applied, harmless, type NotApplied, type Options, type Result, type Unknown } from "./result.js";
import { decidedCodes, finalCodes, type PlayResponse, type Round, type Session as State } from "./schema.js";
import { commitmentOf, randomHex } from "./seed.js";
import type { Procedure, RequestOf, ResponseOf } from "./wire.js";

export type Ask = <P extends Procedure>(
  procedure: P,
  request: RequestOf<P>,
  options: Options & { unsure?: boolean; inRound?: boolean },
) => Promise<Result<ResponseOf<P>>>;

/** A stake opens a round; an action that the open round offers goes on with it. */
export type Bet = { mode: string; stakeMinor: bigint } | { action: number; choice?: number };

/** The seed of a closed session. */
export interface Reveal {
  readonly session: string;
  readonly seed: string;
  readonly clientSeed: string;
  /** The seed is the one that the session showed a commitment to. */
  readonly matches: boolean;
  /** This client saw that commitment before it drew its own seed. False for a session that another page opened. */
  readonly committedFirst: boolean;
}

/** Refusals which say that the session takes no more steps. */
const endedCodes = ["session_expired", "unknown_session"];

/** A player's sitting at one game. It counts the steps, and takes a new seed when the cluster asks for one. */
export class Session {
  /** The seeds that were revealed so far, the oldest first. */
  readonly reveals: Reveal[] = [];

  readonly #ask: Ask;
  readonly #wallet: string;
  readonly #game: string;
  /** For each client seed, the commitment that was shown before it was drawn. */
  readonly #shown = new Map<string, string>();
  #state: State | undefined;
  /** What has to happen before the next step: nothing, reading the wallet, or closing the session first. */
  #due: "step" | "read" | "close" = "read";
  /** The step whose outcome is not known, and whether a copy of it may still arrive. */
  #pending: { step: RequestOf<"Play">; unsure: boolean } | undefined;
  #busy = false;

  constructor(ask: Ask, wallet: string, game: string) {
    this.#ask = ask;
    this.#wallet = wallet;
    this.#game = game;
  }

  /** The name of the session in the cluster, as `reveals` will have it. */
  get id(): string | undefined {
    return this.#state?.session;
  }

  /** The round that waits for its next step. */
  get openRound(): Round | undefined {
    return this.#state?.openRound;
  }

  /** The last step has no outcome yet. */
  get pending(): boolean {
    return this.#pending !== undefined;
  }

  /** Makes the next step. After "unknown" nothing else can be played until `settle` has found the outcome. */
  async play(bet: Bet, options: Options = {}): Promise<Result<PlayResponse>> {
    if (this.#busy || this.#pending) return stepPending;
    const fields =
      "action" in bet ? { action: bet.action, choice: bet.choice } : { mode: bet.mode, stakeMinor: bet.stakeMinor };
    return this.#alone(async () => {
      for (let again = !("action" in bet); ; again = false) {
        const failed = (await this.#prepare(options)) ?? this.#notOffered(bet);
        if (failed) return failed;
        const step = { ...fields, wallet: this.#wallet, session: this.#state?.session, step: this.#state?.nextStep };
        this.#pending = { step, unsure: false };
        const played = await this.#decide(this.#pending, options);
        if (!again || played.effect !== "not_applied" || !endedCodes.includes(played.code)) return played;
      }
    });
  }

  /** Asks for the pending step again. The cluster plays it once, however often it is asked. */
  async settle(options: Options = {}): Promise<Result<PlayResponse>> {
    const pending = this.#pending;
    if (this.#busy) return { ...stepPending, effect: "unknown" };
    if (!pending) return refusal("nothing_pending", "no step waits for its outcome", "Call play.");
    return this.#alone(() => this.#decide(pending, options));
  }

  /** Ends the session and adds its seed to `reveals`. A round must not be open. The next `play` opens another. */
  async close(options: Options = {}): Promise<Result<void>> {
    if (this.#busy || this.#pending) return stepPending;
    return this.#alone(() => this.#end(options));
  }

  /** Reads where the session stands in the cluster, unless a step is under way. Gives a failure or nothing. */
  async refresh(options: Options = {}): Promise<NotApplied | undefined> {
    if (this.#pending) return undefined;
    if (this.#busy) return { ...stepPending, effect: "not_applied_retryable" };
    if (this.#due === "step") this.#due = "read";
    return this.#alone(() => this.#prepare(options));
  }

  async #alone<T>(work: () => Promise<T>): Promise<T> {
    this.#busy = true;
    try {
      return await work();
    } finally {
      this.#busy = false;
    }
  }

  /** Sees to a session that takes steps. It looks for an open one first, so it also finds one whose answer was lost. */
  async #prepare(options: Options): Promise<NotApplied | undefined> {
    if (this.#due === "close") {
      const closed = await this.#end(options);
      if (closed.effect !== "applied" && closed.code !== "round_open") return harmless(closed);
    }
    for (let tries = 0; this.#due !== "step"; tries++) {
      if (tries === 3)
        return refusal("session_exists", "another client opens and closes sessions", "Play in one place.");
      const found = await this.#findOrOpen(options);
      if (found.effect !== "applied") {
        if (found.code === "session_exists" || found.code === "commitment_changed") continue;
        return harmless(found);
      }
      if (found.value.closed) continue;
      const shown = this.#shown.get(found.value.clientSeed);
      this.#state = found.value;
      if (shown && shown !== found.value.commitment) {
        this.#due = "close";
        await this.#end(options); // a page that is loaded anew would continue it
        return refusal("commitment_broken", "the session has another seed than was shown", "Report the node.");
      }
      this.#due = "step";
    }
    return undefined;
  }

  /** Keeps back a bet that the open round refuses. A lost copy would stay unknown, as the session cannot be closed. */
  #notOffered(bet: Bet): NotApplied | undefined {
    const round = this.openRound;
    if (!round || round.frozen) return undefined;
    if ("action" in bet && bet.action === (bet.action & 31) && round.nextActions & (1 << bet.action)) return undefined;
    this.#due = "read"; // another client or the operator may have moved it on
    const code = "action" in bet ? "action_not_allowed" : "bad_stake";
    return refusal(code, "the open round does not offer this bet", "Play one of openRound.nextActions.");
  }

  async #findOrOpen(options: Options): Promise<Result<State>> {
    const read = await this.#ask("GetWallet", { wallet: this.#wallet, commitNext: true }, options);
    if (read.effect !== "applied") return read;
    const { sessions, nextCommitment: commitment } = read.value.wallet;
    const open = sessions.find((session) => session.game === this.#game);
    if (open) return applied(open);
    const clientSeed = randomHex();
    this.#shown.set(clientSeed, commitment);
    const request = { wallet: this.#wallet, game: this.#game, key: randomHex(), clientSeed, commitment };
    const opened = await this.#ask("OpenSession", request, options);
    return opened.effect === "applied" ? applied({ ...opened.value.session, clientSeed }) : opened;
  }

  async #decide(
    pending: { step: RequestOf<"Play">; unsure: boolean },
    options: Options,
  ): Promise<Result<PlayResponse>> {
    const { step, unsure } = pending;
    let played = await this.#ask("Play", step, { ...options, unsure, inRound: this.openRound !== undefined });
    if (played.effect === "unknown" && played.refused) played = await this.#forestall(step, played, options);
    if (played.effect === "unknown") {
      pending.unsure = true;
      return { ...played, hint: played.code.startsWith("token_") ? "Call renew, then settle." : "Call settle." };
    }
    this.#pending = undefined;
    if (played.effect === "applied") {
      this.#advance(step, played.value);
    } else if (endedCodes.includes(played.code)) {
      this.#due = "close";
      this.#state &&= { ...this.#state, openRound: undefined }; // a session ends only after its round
    } else if (played.effect === "not_applied" && this.#due === "step") {
      this.#due = "read"; // another client or the operator may have moved it on
    }
    return played;
  }

  /** Decides a refused step of which a copy may still arrive: a closed session refuses that copy too. */
  async #forestall(step: RequestOf<"Play">, refused: Unknown, options: Options): Promise<Result<PlayResponse>> {
    const final = refusal(refused.code, refused.message, refused.hint);
    if (!step.stakeMinor && refused.code === "action_not_allowed") return final; // a step's offer never changes
    const closed = await this.#end(options);
    if (closed.effect !== "applied" && closed.code !== "round_open") return refused; // the step may have opened it
    const played = await this.#ask("Play", step, { ...options, unsure: true });
    return played.effect === "not_applied" ? final : played;
  }

  /** Moves the state on as the cluster's has moved. */
  #advance(step: RequestOf<"Play">, played: PlayResponse): void {
    const { mode = "", stakeMinor = 0n } = this.openRound ?? step;
    const { round, moduleDigest, nextActions, roundWinMinor: winSoFarMinor } = played;
    const open = { round, moduleDigest, mode, stakeMinor, winSoFarMinor, nextActions, frozen: played.incident !== "" };
    this.#state &&= { ...this.#state, nextStep: played.step + 1n, openRound: played.roundOpen ? open : undefined };
  }

  /** Sees to it that the session takes no more steps. */
  async #end(options: Options): Promise<Result<void>> {
    if (!this.#state) return applied(undefined);
    const { session, clientSeed, commitment } = this.#state;
    const closed = await this.#ask("CloseSession", { wallet: this.#wallet, session }, options);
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
      if (closed.effect === "unknown") this.#due = "close"; // only a repeat gets its seed
      return closed; // with those codes it has ended before
    }
    this.#state = undefined;
    this.#due = "read";
    return applied(undefined);
  }
}

function refusal(code: string, message: string, hint: string): NotApplied {
  return { effect: "not_applied", code, message, hint };
}

const stepPending = refusal(
  "step_pending",
  "the last call has no outcome yet",
  "Wait for it; after unknown, call settle.",
);
