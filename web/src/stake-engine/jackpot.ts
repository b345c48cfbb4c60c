// Shows a brand's jackpot on top of a game that knows nothing about it.

import { loadRules, type Pots } from "@edgereel/client/game";
import type { LaunchedGame } from "@edgereel/client/page";
import { tierOf } from "../common/tiers";
import { describeFailure, t } from "../play/texts";
import type { Screen } from "./dialogs";

export function describePots({ jackpots: [jackpot], stale }: Pots, money: LaunchedGame["money"]): string {
  if (!jackpot) return "";
  if (jackpot.status !== "active") return t("potPaused");
  const amounts = jackpot.pots.map(
    ({ tier, amountMinor }) => `${t("jackpotTier", { tier: tierOf(jackpot, tier).name })} ${money(amountMinor)}`,
  );
  return [...amounts, ...(stale ? [t("potStale")] : [])].join(" · ");
}

/** The node adds an active jackpot's rules as the last section of a game's rules. */
export async function showJackpotRules(
  { jackpots: [jackpot] }: Pots,
  launched: LaunchedGame,
  screen: Pick<Screen, "ask"> & { asking: boolean },
): Promise<void> {
  if (jackpot?.status !== "active") {
    await screen.ask(t("rules"), t("potPaused"), [t("close")]);
    return;
  }
  const read = await loadRules(launched);
  const text = read.effect === "applied" ? read.value?.sections.at(-1)?.paragraphs.join("\n\n") : describeFailure(read);
  // The game may be waiting for the answer to a dialog that has opened meanwhile.
  if (text && !screen.asking) await screen.ask(t("rules"), text, [t("close")]);
}
