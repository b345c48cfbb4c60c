/** The outcome of a call. Calls do not throw. `value` is present only if `effect` is "applied". */
export type Result<T> = Applied<T> | Failure;
export type Failure = NotApplied | Unknown;

export interface Applied<T> {
  readonly effect: "applied";
  readonly value: T;
}

interface Reason {
  /** A stable error code, such as "insufficient_funds". */
  readonly code: string;
  readonly message: string;
  /** What to do next, in one sentence. */
  readonly hint: string;
  /** How long the node asked the client to wait before a retry. */
  readonly retryAfterMS?: number;
  /** With "loss_limit", "time_limit" and "other_game_active", the kind of limit that was reached, such as "daily_loss". */
  readonly limit?: string;
  /** When a limit or block ends, in milliseconds since 1970. It is absent if waiting does not help. */
  readonly resumeAtMS?: number;
  /**
   * With "player_blocked" and "token_revoked", the block that keeps the player from playing. `untilMS` is the end of
   * its term, or 0 if there is none. A self-exclusion lasts beyond its term until the casino lifts it.
   */
  readonly block?: { readonly selfExclusion: boolean; readonly untilMS: number };
  /** With "casino_unavailable" and "casino_refused", whether no bet was sent because a win is still unpaid. */
  readonly owed?: boolean;
  /** The nodes that hold the wallet, if the node that responded is cut off from their area. */
  readonly nodes?: readonly string[];
}

/** No money has moved. With "not_applied_retryable" the same call may succeed later. */
export interface NotApplied extends Reason {
  readonly effect: "not_applied" | "not_applied_retryable";
}

/** The call may have taken effect, or may still do so. Retry the same call to learn its outcome. */
export interface Unknown extends Reason {
  readonly effect: "unknown";
  /** Whether a node rejected the last attempt while an earlier attempt had no definite outcome. */
  readonly refused?: boolean;
}

export interface Options {
  /** Stops waiting for the call. A request that was already sent is not undone, so its effect is unknown. */
  readonly signal?: AbortSignal | undefined;
}

export function applied<T>(value: T): Applied<T> {
  return { effect: "applied", value };
}

/** Converts the failure of a call that moves no money. Such a call is safe to retry even if its effect is unknown. */
export function asNotApplied(failure: Failure): NotApplied {
  if (failure.effect !== "unknown") return failure;
  const { refused: _, ...reason } = failure;
  return { ...reason, effect: "not_applied_retryable" };
}

export function refusal(code: string, message: string, hint: string): NotApplied {
  return { effect: "not_applied", code, message, hint };
}
