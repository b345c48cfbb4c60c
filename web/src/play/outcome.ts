import type { PlayResponse } from "@edgereel/client";
import { type Amount, fractionsOf, roundWinOf } from "@edgereel/client/page";

type Played = Pick<PlayResponse, "incident" | "roundWinMinor" | "roundWinFraction" | "carriedMinor" | "roundOpen"> & {
  freeRound?: { roundCappedMinor: bigint } | undefined;
};

/** Describes the outcome of a step. A round counts as a win only if it returns more than it cost. */
export function outcomeOf(
  played: Played,
  costMinor: Amount,
  money: (minor: Amount) => string,
): { text: string; won: boolean } {
  if (played.incident)
    return { won: false, text: "The game failed in this step. The operator has a record of the failure." };
  const win = roundWinOf(played);
  const [sum, won] = [money(win), fractionsOf(win) > fractionsOf(costMinor)];
  if (played.freeRound?.roundCappedMinor)
    return { won, text: `${sum}: your free rounds have reached their maximum win` };
  if (played.roundOpen) return { won, text: `${sum} so far` };
  if (won) return { won, text: `Won ${sum}` };
  return { won, text: win ? `${sum} of ${money(costMinor)} returned` : "No win" };
}
