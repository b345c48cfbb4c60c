import type { PlayResponse } from "@edgereel/client";

type Played = Pick<PlayResponse, "incident" | "roundWinMinor" | "roundOpen"> & {
  freeRound?: { roundCappedMinor: bigint } | undefined;
};

/** Describes the outcome of a step. A round counts as a win only if it returns more than it cost. */
export function outcomeOf(
  played: Played,
  costMinor: bigint,
  money: (minor: bigint) => string,
): { text: string; won: boolean } {
  if (played.incident)
    return { won: false, text: "The game failed in this step. The operator has a record of the failure." };
  const [sum, won] = [money(played.roundWinMinor), played.roundWinMinor > costMinor];
  if (played.freeRound?.roundCappedMinor)
    return { won, text: `${sum}: your free rounds have reached their maximum win` };
  if (played.roundOpen) return { won, text: `${sum} so far` };
  if (won) return { won, text: `Won ${sum}` };
  return { won, text: played.roundWinMinor > 0n ? `${sum} of ${money(costMinor)} returned` : "No win" };
}
