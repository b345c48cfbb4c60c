import type { PlayResponse } from "@edgereel/client";
import { type Currency, money } from "../common/format";

/** Says what a step came to. Only a round that returns more than it cost is a win. */
export function outcomeOf(played: PlayResponse, costMinor: bigint, of: Currency): { text: string; won: boolean } {
  if (played.incident) return { won: false, text: "The game failed in this step. The operator has its record." };
  const [sum, won] = [money(played.roundWinMinor, of), played.roundWinMinor > costMinor];
  if (played.roundOpen) return { won, text: `${sum} so far` };
  if (won) return { won, text: `Won ${sum}` };
  return { won, text: played.roundWinMinor > 0n ? `${sum} of ${money(costMinor, of)} came back` : "No win" };
}
