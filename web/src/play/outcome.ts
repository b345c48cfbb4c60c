import type { JackpotPrize, PlayResponse } from "@edgereel/client";
import type { Rules } from "@edgereel/client/game";
import { type Amount, fractionsOf, roundWinOf } from "@edgereel/client/page";
import type { Presentation } from "../screen/presentation";
import { t } from "./texts";

type Played = Pick<PlayResponse, "incident" | "roundWinMinor" | "roundWinFraction" | "carriedMinor" | "roundOpen"> & {
  freeRound?: { roundCappedMinor: bigint } | undefined;
};

/** Returns the game's name for a step's feature, in the player's language if the rules have it. */
export const featureNameOf = ({ feature }: Presentation, rules?: Rules) => rules?.features.get(feature) ?? feature;

/** Counts the spins of a step's feature, or else names it. */
export function describeFeature(shown: Presentation, rules: Rules | undefined): string {
  return shown.counter ? t(shown.counter.of, { count: shown.counter.left }) : featureNameOf(shown, rules);
}

export function describePrize(
  prize: JackpotPrize | undefined,
  money: (minor: Amount) => string,
  tierName = ({ tier }: JackpotPrize) => tier,
): string {
  return prize ? t("withPrize", { tier: tierName(prize), prize: money(prize.prizeMinor) }) : "";
}

/** Describes the outcome of a step. A round counts as a win only if it returns more than it cost. */
export function outcomeOf(
  played: Played,
  costMinor: Amount,
  money: (minor: Amount) => string,
  atRisk?: Amount,
): { text: string; won: boolean } {
  if (played.incident) return { won: false, text: t("incident") };
  const win = roundWinOf(played);
  const [sum, won] = [money(win), fractionsOf(win) > fractionsOf(costMinor)];
  if (played.freeRound?.roundCappedMinor) return { won, text: t("capped", { win: sum }) };
  if (played.roundOpen && atRisk)
    return { won, text: t(win ? "atRiskAndKept" : "atRisk", { amount: money(atRisk), win: sum }) };
  if (played.roundOpen) return { won, text: t("soFar", { win: sum }) };
  if (won) return { won, text: t("won", { win: sum }) };
  return { won, text: win ? t("returned", { win: sum, cost: money(costMinor) }) : t("noWin") };
}
