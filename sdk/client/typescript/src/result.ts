/** What a call came to. Calls do not throw: `value` exists only where `effect` is "applied". */
export type Result<T> = Applied<T> | Failure;
export type Failure = NotApplied | Unknown;

export interface Applied<T> {
  readonly effect: "applied";
  readonly value: T;
}

interface Reason {
  /** A stable word, such as "insufficient_funds". */
  readonly code: string;
  readonly message: string;
  /** What to do next, in one sentence. */
  readonly hint: string;
  /** How long the node asked to wait. */
  readonly retryAfterMS?: number;
}

/** No money has moved. With "not_applied_retryable" the same call may succeed later. */
export interface NotApplied extends Reason {
  readonly effect: "not_applied" | "not_applied_retryable";
}

/** The call may have taken effect, or still may. Only the same call can find out. */
export interface Unknown extends Reason {
  readonly effect: "unknown";
  /** A node refused the last copy of the request, but an earlier one was not answered. */
  readonly refused?: boolean;
}

export interface Options {
  /** Ends the waiting. It cannot take back what was sent, whose effect is then unknown. */
  readonly signal?: AbortSignal | undefined;
}

export function applied<T>(value: T): Applied<T> {
  return { effect: "applied", value };
}

/** Restates the failure of a call that moves no money, whatever became of it. */
export function harmless({ effect, code, message, hint }: Failure): NotApplied {
  return { effect: effect === "unknown" ? "not_applied_retryable" : effect, code, message, hint };
}
