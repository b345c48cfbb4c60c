// One request, repeated from node to node until it is known what became of it.

import type { Nodes, Ranked } from "./nodes.js";
import { type Failure, harmless, type NotApplied, type Result } from "./result.js";
import { decidedCodes, finalCodes } from "./schema.js";
import { first, within } from "./time.js";
import { noAnswer } from "./wire.js";

export interface Call<T> {
  /** Sends the same request each time. */
  send(node: Ranked, signal: AbortSignal): Promise<Result<T>>;
  /** The request moves no money. */
  readonly reads: boolean;
  /** A copy that an earlier call sent may still take effect. */
  readonly unsure: boolean;
  readonly inRound: boolean;
  /** How long a node may be silent before the next one is asked as well. */
  readonly patienceMS: number;
}

/** A node gives up on a call after 5 s. */
const attemptLimitMS = 8000;

/** Asks until a node decides or the signal aborts. The result never claims more than is known. */
export async function call<T>(nodes: Nodes, request: Call<T>, signal: AbortSignal): Promise<Result<T>> {
  const order = nodes.order(request.inRound);
  const turns = [...order];
  const waiting = new Map<Ranked, Promise<[Ranked, Result<T>]>>();
  const failedWith = new Map<Ranked, string>();
  let unsure = request.unsure;
  let last: Failure = noAnswer("no node answered in time");
  let refusal: NotApplied | undefined;
  let failures = 0;
  let waitMS = 0;

  while (!signal.aborted) {
    const answer = waitMS > 0 ? await first(waiting.values(), waitMS, signal) : undefined;
    if (!answer) {
      if (refusal || signal.aborted) break;
      waitMS = request.patienceMS;
      const next = turns.find((node) => !waiting.has(node));
      if (!next) continue;
      turns.push(...turns.splice(turns.indexOf(next), 1));
      waiting.set(
        next,
        within(attemptLimitMS, [signal], async (limit) => [next, await request.send(next, limit)]),
      );
      if (next.roundTripMS < Infinity) waitMS = Math.max(waitMS, 3 * next.roundTripMS);
      continue;
    }

    const [node, result] = answer;
    waiting.delete(node);
    if (result.effect === "applied" || result.effect === "not_applied") {
      // A failure that this node had too, such as "too_fast", is no reason to leave another.
      const atFault = (other: Ranked) => !failedWith.has(node) || failedWith.get(other) !== failedWith.get(node);
      nodes.answered(node, order.slice(0, order.indexOf(node)).filter(atFault));
    }
    if (result.effect === "applied") return result;
    last = result;
    failedWith.set(node, result.code);
    if (decidedCodes.includes(result.code)) {
      unsure = true; // it was decided long ago, and no node can say how
      refusal = undefined;
      break;
    }
    if (result.effect === "not_applied") {
      if (request.reads || finalCodes.includes(result.code)) return result;
      refusal = result;
    }
    unsure ||= result.effect === "unknown";
    if (refusal && waiting.size === 0) break;
    // After a refusal nothing more is sent, but copies that are on their way get time to speak.
    waitMS = refusal ? request.patienceMS : pauseMS(result, Math.floor(++failures / order.length));
  }

  if (request.reads || (!unsure && waiting.size === 0)) return refusal ?? harmless(last);
  return { ...(refusal ?? last), effect: "unknown", refused: refusal !== undefined };
}

/** The next node is asked at once. Once all have failed, the pause doubles with each lap. */
function pauseMS(failure: Failure, laps: number): number {
  const backOffMS = laps === 0 ? 0 : Math.min(20 * 2 ** laps, 400) * (0.5 + Math.random() / 2);
  return Math.max(backOffMS, failure.retryAfterMS ?? 0);
}
