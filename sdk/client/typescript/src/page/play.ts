import type { Failure, Options, Result } from "../result.js";
import { decidedCodes, type PlayResponse } from "../schema.js";
import type { Bet, Session } from "../session.js";
import { first, jitter } from "../time.js";

const retryPauseMS = 1000;
const accessCodes = [
  "casino_session_expired",
  "cluster_replaced",
  "code_used",
  "no_launch",
  "player_blocked",
  "token_expired",
  "token_forged",
  "token_invalid",
  "token_missing",
  "token_revoked",
  "token_wrong_audience",
  "unknown_wallet",
  "wrong_game",
  "wrong_wallet",
];

/** Reports whether this page cannot continue, so that it should stop and send the player back to the lobby. */
export function needsRelaunch(failure: Failure): boolean {
  if (failure.effect === "unknown" && (failure.refused || decidedCodes.includes(failure.code))) return true;
  return accessCodes.includes(failure.code);
}

/**
 * Plays a step and retries for as long as the network is down. The result is "unknown" only if the call is aborted
 * or `needsRelaunch` is true.
 */
export async function playUntilKnown(session: Session, bet: Bet, options: Options = {}): Promise<Result<PlayResponse>> {
  let result = await session.play(bet, options);
  while (result.effect === "unknown" && result.code !== "aborted" && !needsRelaunch(result)) {
    await first([], jitter(retryPauseMS), options.signal ?? new AbortController().signal);
    result = await session.settle(options);
  }
  return result;
}
