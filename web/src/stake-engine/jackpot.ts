// Shows a brand's jackpot on top of a game that knows nothing about it.

import { loadRules, type Pots } from "@edgereel/client/game";
import { explain, type LaunchedGame } from "@edgereel/client/page";
import { tierOf } from "../common/tiers";
import type { Screen } from "./adapter";

export function describePots({ jackpots: [jackpot], stale }: Pots, money: LaunchedGame["money"]): string {
  if (!jackpot) return "";
  if (jackpot.status !== "active") return "The jackpot is paused";
  const amounts = jackpot.pots.map(({ tier, amountMinor }) => `${tierOf(jackpot, tier).name} ${money(amountMinor)}`);
  return `Jackpot: ${amounts.join(", ")}${stale ? " (may be out of date)" : ""}`;
}

/** The node adds an active jackpot's rules as the last section of a game's rules. */
export async function showJackpotRules(
  { jackpots: [jackpot] }: Pots,
  launched: LaunchedGame,
  screen: Pick<Screen, "ask"> & { asking: boolean },
): Promise<void> {
  if (jackpot?.status !== "active") {
    await screen.ask("The jackpot is paused", "Rounds neither add to it nor win it.", ["Close"]);
    return;
  }
  const read = await loadRules(launched);
  const text = read.effect === "applied" ? read.value?.sections.at(-1)?.paragraphs.join("\n\n") : explain(read);
  // The game may be waiting for the answer to a dialog that has opened meanwhile.
  if (text && !screen.asking) await screen.ask("Jackpot rules", text, ["Close"]);
}
