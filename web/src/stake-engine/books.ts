// Turns the steps of a table's round back into the book that the studio published.

import type { PlayResponse, Result, Session } from "@edgereel/client";
import { playUntilKnown } from "@edgereel/client/page";
import { rejection, unwrap } from "./protocol";

/** The presentation of one step. See gamelogic/table/FORMAT.md. */
export interface Part {
  readonly part: number;
  /** The payout in hundredths of the stake. It comes with the last of the events. */
  readonly payoutMultiplier?: number;
  /** A piece of the JSON text of an event that is too large for one step. */
  readonly fragment?: string;
  readonly events: unknown[];
}

export interface Book {
  readonly events: unknown[];
  readonly payoutX100: number;
  /** The step that completed the events. If it left the round open, the table holds the win for one more step. */
  readonly last: PlayResponse;
}

const [nextAction, collectAction] = [2, 3];
const retryPauseMS = 1000;

/** Repeats a call until it succeeds or is rejected for good. A page has no way to continue half a round. */
export async function persist<T>(call: () => Promise<Result<T>>): Promise<Result<T>> {
  for (;;) {
    const result = await call();
    if (result.effect !== "not_applied_retryable" || result.code === "aborted") return result;
    await new Promise((resolve) => setTimeout(resolve, Math.max(retryPauseMS, result.retryAfterMS ?? 0)));
  }
}

export async function refresh(session: Session): Promise<void> {
  unwrap(await persist(async () => (await session.refresh()) ?? { effect: "applied", value: undefined }));
}

function partOf(step: PlayResponse): Part {
  if (step.incident) throw rejection("round_frozen", `round ${step.round} has the incident ${step.incident}`);
  const part: Part = JSON.parse(new TextDecoder().decode(step.presentation));
  if (!part.part) throw rejection("unknown_step", `step ${step.step} shows no part of a book`);
  return part;
}

export function eventsOf(parts: readonly Part[]): unknown[] {
  const pieces: string[] = [];
  return parts.flatMap(({ fragment, events }) => {
    if (fragment !== undefined) pieces.push(fragment);
    else if (pieces.length > 0) return [JSON.parse(pieces.splice(0).join("")), ...events];
    return events;
  });
}

async function lookUp(session: Session, round: string, step: bigint, id = session.id): Promise<PlayResponse> {
  const found = unwrap(await persist(() => session.lookUp(step, { session: id })));
  if (found.round !== round) throw rejection("unknown_step", `step ${step} is not part of round ${round}`);
  return found;
}

/** Plays a round's next step. It returns undefined if another window or the operator has advanced the round. */
async function advance(session: Session, round: string): Promise<PlayResponse | undefined> {
  if (session.openRound?.round !== round) return undefined;
  const action = session.openRound.nextActions & (1 << collectAction) ? collectAction : nextAction;
  const played = await persist(() => playUntilKnown(session, { action }));
  if (played.effect === "not_applied") {
    await refresh(session);
    if (played.code === "key_reused" || session.openRound?.round !== round) return undefined;
  }
  return unwrap(played);
}

/** Returns the book of any step. It looks up the earlier parts, and plays the later ones. */
export async function readBook(session: Session, from: PlayResponse): Promise<Book> {
  const parts: Part[] = [];
  for (let back = partOf(from).part - 1; back > 0; back--) {
    parts.push(partOf(await lookUp(session, from.round, from.step - BigInt(back))));
  }
  for (let last = from; ;) {
    const part = partOf(last);
    parts.push(part);
    if (part.payoutMultiplier !== undefined) {
      return { events: eventsOf(parts), payoutX100: part.payoutMultiplier, last };
    }
    const step = last.step + 1n;
    const played = (session.last?.step ?? 0n) < step ? await advance(session, from.round) : undefined;
    last = played?.step === step ? played : await lookUp(session, from.round, step);
  }
}

/** Returns the book of a round in any of the wallet's sessions. It plays no step. */
export async function recallBook(session: Session, round: string, id: string, firstStep: bigint): Promise<Book> {
  const parts: Part[] = [];
  for (let step = firstStep; ; step++) {
    const last = await lookUp(session, round, step, id);
    const part = partOf(last);
    parts.push(part);
    if (part.payoutMultiplier !== undefined)
      return { events: eventsOf(parts), payoutX100: part.payoutMultiplier, last };
  }
}

/** Plays a round to its end. It returns the step that paid, unless someone else played it. */
export async function finish(session: Session, round: string): Promise<PlayResponse | undefined> {
  let last: PlayResponse | undefined;
  while (session.openRound?.round === round) last = await advance(session, round);
  return last;
}
