// Retries one request across the nodes until its outcome is known.

import type { Nodes, Ranked } from "./nodes.js";
import { asNotApplied, type Failure, type NotApplied, type Result } from "./result.js";
import { decidedCodes, finalCodes, type Position } from "./schema.js";
import { first, jitter, within } from "./time.js";
import { noAnswer } from "./wire.js";

export interface Call<T> {
  /** Sends the same request each time. */
  send(node: Ranked, signal: AbortSignal): Promise<Result<T>>;
  /** Whether the request is a read, which moves no money. */
  readonly reads: boolean;
  /** Whether an earlier call sent this request and that attempt may still take effect. */
  readonly unsure: boolean;
  readonly inRound: boolean;
  /** How long to wait for a response before also sending the request to the next node. */
  readonly patienceMS: number;
}

/** The timeout of one attempt. It exceeds the node's own timeout of 5 s. */
const attemptLimitMS = 8000;

/** How long a hedge waits if the budget does not pay for it, and how long retries avoid suspect nodes. */
const lastResortMS = 2500;

/** With these codes a healthy node asks the caller to slow down. Only every third one leads to another node. */
export const busyCodes = ["overloaded", "rate_limited"];
const busyAttempts = 3;

/** These codes describe only one node, so they are a reason to try any other. */
const elsewhereCodes = ["no_answer", "draining", "not_here", "unavailable"];

/** The shortest wait after a repeated "too_fast", so that a wrong waiting time cannot cause a flood of retries. */
const tooFastWaitMS = 500;

/**
 * Retries until a node applies or rejects the request, or the signal aborts. A failed write is reported as
 * "unknown" if any attempt may have taken effect or still could.
 */
export async function call<T>(nodes: Nodes, request: Call<T>, signal: AbortSignal): Promise<Result<T>> {
  const order = nodes.order(request.inRound);
  let turns = nodes.connected(request.inRound);
  const nextUnconnected = () => order.filter((node) => !turns.includes(node)).slice(0, 1);
  const beganMS = performance.now();
  const waiting = new Map<Ranked, Promise<[Ranked, Result<T>]>>();
  const failedWith = new Map<Ranked, string>();
  const late = new Set<Ranked>();
  let unsure = request.unsure;
  let last: Failure = noAnswer("no node responded in time");
  let refusal: NotApplied | undefined;
  let failures = 0;
  let busy = 0;
  let early = 0;
  let waitMS = 0;
  // This many attempts may be in flight. A hedge adds one, whereas a retry replaces an attempt that failed.
  let allowed = 1;
  let delayed = false;

  while (!signal.aborted) {
    const answer = waitMS > 0 ? await first(waiting.values(), waitMS, signal) : undefined;
    const ageMS = performance.now() - beganMS;
    if (!answer) {
      if (refusal || signal.aborted) break;
      for (const node of waiting.keys()) late.add(node);
      // In a cluster of one or two regions, a third node stands in for the second standby.
      if (waiting.size === 2 && turns.length === 2) turns.push(...nextUnconnected());
      const free = turns.filter((node) => !waiting.has(node));
      const anyNode = ageMS > lastResortMS || elsewhereCodes.includes(last.code);
      const next = free.find((node) => anyNode || !node.suspect) ?? free[0];
      if (next && waiting.size === allowed) {
        // The budget pays for a hedge to a suspect node only if that is the best standby.
        delayed = !delayed && ((next.suspect !== undefined && allowed > 1) || !nodes.spend());
        if (delayed) {
          waitMS = jitter(lastResortMS) - waitMS;
          continue;
        }
        allowed++;
      }
      waitMS = request.patienceMS;
      if (!next) continue;
      turns.push(...turns.splice(turns.indexOf(next), 1));
      waiting.set(
        next,
        within(attemptLimitMS, [signal], async (limit) => [next, await request.send(next, limit)]),
      );
      // Probes that ran at a busy moment overstate the round trip, which would delay every hedge.
      const roundTripMS = Math.min(next.roundTripMS, next.fastestMS ?? Infinity);
      if (next.roundTripMS < Infinity) waitMS = Math.max(waitMS, 3 * roundTripMS);
      continue;
    }

    const [node, result] = answer;
    waiting.delete(node);
    delayed = false;
    if (result.effect === "applied" || result.effect === "not_applied") {
      // Do not blame another node for being busy, or for an error that this node also returned, such as "no_leader".
      const atFault = (other: Ranked) =>
        (waiting.has(other) || failedWith.has(other)) &&
        !busyCodes.includes(failedWith.get(other) ?? "") &&
        (!failedWith.has(node) || failedWith.get(other) !== failedWith.get(node));
      nodes.answered(node, order.slice(0, order.indexOf(node)).filter(atFault));
    }
    if (result.effect === "applied") {
      // A prompt call shows that the slowness is over. Hedges that helped are refunded.
      if (late.size === 0) nodes.earn(0.5);
      else nodes.earn(late.has(node) ? 0.1 : allowed - 1);
      node.fastestMS = Math.min(node.fastestMS ?? Infinity, ageMS);
      const leader = (result.value as { position?: Position } | undefined)?.position?.node;
      if (leader && !request.reads) nodes.ledBy(leader);
      return result;
    }
    // That a round waits for its jackpot says more than a later attempt that got no response.
    if (last.code !== "jackpot_pending" || result.code !== "no_answer") last = result;
    failedWith.set(node, result.code);
    if (decidedCodes.includes(result.code)) {
      unsure = true; // the request was committed so long ago that its result is no longer stored
      refusal = undefined;
      break;
    }
    if (result.effect === "not_applied") {
      if (request.reads || finalCodes.includes(result.code)) return result;
      refusal = result;
    }
    unsure ||= result.effect === "unknown";
    if (refusal && waiting.size === 0) break;
    // The minimum time between rounds is a rule that every node enforces, so it is no reason to fail over.
    const tooFast = result.code === "too_fast";
    if (tooFast || (busyCodes.includes(result.code) && result.retryAfterMS && ++busy % busyAttempts !== 0)) {
      turns.unshift(...turns.splice(turns.indexOf(node), 1));
    }
    // Only a node that cannot serve the player or keeps failing is a reason to connect to another one.
    const keepsFailing = ageMS > attemptLimitMS && !tooFast && !busyCodes.includes(result.code);
    const named = order.filter((node) => result.nodes?.includes(node.name) && !failedWith.has(node));
    if (named[0]) {
      // The node is cut off from the wallet's area. The other nodes outside it count as failed too, so that later
      // calls start there until a probe succeeds.
      turns = named;
      for (const other of order) if (!turns.includes(other)) failedWith.set(other, result.code);
    } else if (elsewhereCodes.includes(result.code) || keepsFailing) {
      turns.splice(turns.indexOf(node), 0, ...nextUnconnected());
    }
    // After a rejection, send no more attempts, but wait for the responses to those in flight.
    if (refusal) waitMS = request.patienceMS;
    else if (tooFast) waitMS = Math.max(result.retryAfterMS ?? 0, early++ > 0 ? tooFastWaitMS : 0);
    else waitMS = pauseMS(result, Math.floor(++failures / turns.length), ageMS);
  }

  if (request.reads || (!unsure && waiting.size === 0)) return refusal ?? asNotApplied(last);
  return { ...(refusal ?? last), effect: "unknown", refused: refusal !== undefined };
}

/**
 * Returns the delay before the next attempt. There is no backoff until every node has failed; it then doubles
 * with each pass over the nodes, up to a quarter of the call's age, but to at least 100 ms and at most 1 s.
 * Jitter keeps callers that were refused together from returning together.
 */
function pauseMS(failure: Failure, laps: number, ageMS: number): number {
  const backOffMS =
    laps === 0 ? 0 : Math.min(20 * 2 ** laps, Math.max(ageMS / 4, 100), 1000) * (0.5 + Math.random() / 2);
  return Math.max(backOffMS, (failure.retryAfterMS ?? 0) * (1 + Math.random() / 4));
}
