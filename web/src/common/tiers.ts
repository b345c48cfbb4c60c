import type { Jackpot, JackpotPrize } from "@edgereel/client";

/** Returns the name that players see for a tier, and its cap, which is 0 if it has none. */
export function tierOf(jackpot: Jackpot | undefined, tier: string): { name: string; capMinor: bigint } {
  const found = jackpot?.pool?.tiers.find(({ name }) => name === tier);
  return { name: found?.displayName || tier, capMinor: found?.capMinor ?? 0n };
}

/** Returns the name of a prize's tier. A tier that has ended has no display name any more. */
export function tierNameOf({ pool, tier }: JackpotPrize, jackpots: readonly (Jackpot | undefined)[]): string {
  const jackpot = jackpots.find((known) => known?.pool?.id === pool);
  return tierOf(jackpot, tier).name;
}
