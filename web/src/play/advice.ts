import type { Failure, Game, RealityCheck, Session } from "@edgereel/client";
import { type Amount, fractionsOf, stakesOf } from "@edgereel/client/page";
import { describeFailure, t } from "./texts";

export const minutes = (timeMS: number | bigint) => t("minutes", { count: Math.floor(Number(timeMS) / 60_000) });

export function describeRealityCheck({ netMinor, elapsedMS }: RealityCheck, money: (minor: Amount) => string): string {
  const figures = { time: minutes(elapsedMS), amount: money(netMinor < 0n ? -netMinor : netMinor) };
  return t(netMinor > 0n ? "realityWon" : netMinor < 0n ? "realityLost" : "realityEven", figures);
}

/** Explains a bet that a loss limit refused: how much of the limit is left, and which stake still fits. */
export function describeLossLimit(
  failure: Failure,
  { game, session }: { game: Game; session: Session },
  cost: Amount,
  money: (minor: Amount) => string,
): string {
  const [leftMinor = 0n] = session.limits
    .filter(({ kind, value }) => kind.endsWith("_loss") && value)
    .map(({ value, used }) => value - used)
    .sort((a, b) => Number(a - b));
  // If the bet seems to fit, the ledger has counted something that this page does not know.
  if (leftMinor <= 0n || fractionsOf(leftMinor) >= fractionsOf(cost)) return describeFailure(failure);
  const left = t("limitLeft", { left: money(leftMinor) });
  const stake = stakesOf(game, session.rules).levelsMinor.findLast((level) => level <= leftMinor);
  if (!stake) return `${describeFailure(failure)} ${left}`;
  return `${describeFailure({ ...failure, resumeAtMS: 0 })} ${left} ${t("stakeFits", { stake: money(stake) })}`;
}
