import type { PlayResponse } from "../schema.js";

/** The denominator of every field whose name ends in Fraction. */
export const fractionsPerMinor = 8_799_558_768_000_000n;

/** Whole minor units, or an exact amount that is not whole. Compare amounts with `fractionsOf`. */
export type Amount = bigint | { readonly fractions: bigint };

export function fractionsOf(amount: Amount): bigint {
  return typeof amount === "object" ? amount.fractions : BigInt(amount) * fractionsPerMinor;
}

/** Returns minor + fraction / fractionsPerMinor. */
export function amountOf(minor: bigint, fraction = 0n): Amount {
  const fractions = minor * fractionsPerMinor + fraction;
  return fractions % fractionsPerMinor === 0n ? fractions / fractionsPerMinor : { fractions };
}

/** Returns what the round has won so far. `roundWinMinor` differs from it by what the wallet carries. */
export function roundWinOf(played: {
  roundWinMinor: bigint;
  roundWinFraction?: bigint;
  carriedMinor?: bigint;
}): Amount {
  return amountOf(played.roundWinMinor - (played.carriedMinor ?? 0n), played.roundWinFraction);
}

/** Converts an integer amount in a step's presentation into money, whether or not the game has a unit stake. */
export function scaleAmount(
  units: bigint | number | string,
  { unitStake, stakeMinor }: Pick<PlayResponse, "unitStake" | "stakeMinor">,
): Amount {
  return unitStake ? amountOf(0n, (BigInt(units) * stakeMinor * fractionsPerMinor) / unitStake) : BigInt(units);
}
