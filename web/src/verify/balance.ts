import type { Step } from "./replay";

/**
 * Says whether a step moved the balance by the payout less the cost. A difference proves nothing if the wallet did
 * something else in between, or if it was empty and may have repaid a debt.
 */
export function balanceCheckOf({ played, before }: Step): "matches" | "differs" | "unexplained" | "casino" {
  if (!before) return "casino";
  const paidMinor = played.roundOpen ? 0n : played.roundWinMinor;
  if (played.balanceMinor === before.balanceMinor - played.costMinor + paidMinor) return "matches";
  const records = played.jackpot && played.costMinor ? 2n : 1n; // the prize has its own
  return before.balanceMinor && played.position.walletSeq === before.walletSeq + records ? "differs" : "unexplained";
}
