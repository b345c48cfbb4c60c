import type { Failure, Game, OwedPayment, PlayerLimit, RealityCheck, Session } from "@edgereel/client";
import { type Amount, fractionsOf, stakesOf } from "@edgereel/client/page";
import { describeFailure, isTextKey, localTime, type TextKey, t } from "./texts";

export const minutes = (timeMS: number | bigint) => t("minutes", { count: Math.floor(Number(timeMS) / 60_000) });

export function describeRealityCheck({ netMinor, elapsedMS }: RealityCheck, money: (minor: Amount) => string): string {
  const figures = { time: minutes(elapsedMS), amount: money(netMinor < 0n ? -netMinor : netMinor) };
  return t(netMinor > 0n ? "realityWon" : netMinor < 0n ? "realityLost" : "realityEven", figures);
}

/** Says what the casino has yet to pay, or returns "". */
export function describeOwed(
  owed: readonly OwedPayment[],
  session: Session | undefined,
  money: (minor: Amount) => string,
): string {
  const totals = new Map<TextKey, bigint>();
  for (const { kind, round, amountMinor } of owed) {
    const refunded = session?.recentRounds?.some((past) => past.round === round && past.resolution === "refund");
    const key = kind === "cancel" ? "owedStake" : refunded ? "owedRefund" : "owedWin";
    totals.set(key, (totals.get(key) ?? 0n) + amountMinor);
  }
  const count = owed.filter(({ kind }) => kind === "cancel").length;
  const sentences = [...totals].map(([key, totalMinor]) => t(key, { amount: money(totalMinor), count }));
  if (owed.some(({ delivery }) => delivery === "refused")) sentences.push(t("owedRefused"));
  return sentences.join(" ");
}

/** Explains a bet that a loss limit refused: the limit, what is left of it, and which stake fits now or later. */
export function describeLossLimit(
  failure: Failure,
  { game, session }: { game: Game; session: Session },
  cost: Amount,
  money: (minor: Amount) => string,
): string {
  const limits = session.limits.filter(({ kind, value }) => kind.endsWith("_loss") && value);
  const [tightest] = limits.toSorted((a, b) => Number(leftOf(a) - leftOf(b)));
  // If the bet seems to fit, the ledger has counted something that this page does not know.
  const explains = tightest && fractionsOf(leftOf(tightest)) < fractionsOf(cost);
  if (!explains || !isTextKey(tightest.kind) || failure.limit === "other_currency") return describeFailure(failure);

  const stakes = stakesOf(game, session.rules).levelsMinor;
  const fitsNow = stakes.findLast((stake) => stake <= leftOf(tightest));
  const parts = [
    describeFailure({ ...failure, resumeAtMS: 0 }),
    t("limitNamed", { kind: t(tightest.kind), limit: money(tightest.value) }),
    leftOf(tightest) > 0n ? t("limitLeft", { left: money(leftOf(tightest)) }) : "",
  ];
  if (fitsNow) {
    parts.push(t("stakeFits", { stake: money(fitsNow) }));
  } else if (failure.resumeAtMS) {
    parts[0] = describeFailure(failure);
  } else {
    // The node names no time for a bet that is above the whole limit.
    const later = nextChance(limits, stakes);
    if (later) parts.push(t("stakeFitsLater", { time: localTime(later.atMS, "long"), stake: money(later.stake) }));
  }
  return parts.filter(Boolean).join(" ");
}

const leftOf = ({ value, used }: PlayerLimit) => value - used;

/** Returns when the limits next allow the lowest stake, and the highest stake that they allow then. */
function nextChance(limits: PlayerLimit[], stakes: bigint[]): { atMS: number; stake: bigint } | undefined {
  const [lowest = 0n] = stakes;
  const atMS = Math.max(
    ...limits.filter((limit) => leftOf(limit) < lowest).map(({ resetsAtMs }) => Number(resetsAtMs)),
  );
  const leftThen = limits.map((limit) => (limit.resetsAtMs <= atMS ? limit.value : leftOf(limit)));
  const stake = stakes.findLast((level) => leftThen.every((left) => level <= left));
  return stake && atMS > 0 ? { atMS, stake } : undefined;
}
