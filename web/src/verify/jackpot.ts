// An independent implementation of the jackpot draw, as specified in docs/reference/proofs.md.

import { concatBytes, hexToBytes, numberToBytesBE } from "@noble/ciphers/utils.js";
import type { Step } from "./replay";

const maxValue = 2n ** 64n - 1n;

function decodeTerms(bytes: Uint8Array) {
  let at = 0;
  const unsigned = (): bigint => {
    const byte = bytes[at++];
    if (byte === undefined) throw new Error("the jackpot's terms are cut short");
    return BigInt(byte & 127) + (byte > 127 ? unsigned() << 7n : 0n);
  };
  const amount = () => unsigned() / 2n;
  const text = () => {
    const length = Number(unsigned());
    at += length;
    return new TextDecoder().decode(bytes.subarray(at - length, at));
  };
  const pool = text();
  const fields = Array.from(
    { length: Number(unsigned()) },
    () => [text(), amount(), amount(), amount(), amount()] as const,
  );
  const equalShares = bytes[at] === 0x83;
  const shardDecides = bytes[at] === 2 || equalShares;
  if (at + Number(shardDecides) !== bytes.length) throw new Error("the jackpot's terms are too long");
  const tiers = fields.map(([name, ratePPM, seedMinor, oddsMinor, capMinor]) => {
    const spanMinor = capMinor - seedMinor;
    const growthMinor = spanMinor / 100n;
    const cappedOddsMinor = (shardDecides ? spanMinor * 500_000n : growthMinor * 1_000_000n) / ratePPM;
    const weight = maxValue / (capMinor ? cappedOddsMinor : oddsMinor);
    return { pool, name, seedMinor, capMinor, spanMinor, growthMinor, weight };
  });
  return { tiers, shardDecides, equalShares };
}

/**
 * Returns the two random values, and the tier that they hit, if any. Since cap rule 2, a capped tier comes with
 * the least pot that the round wins. It throws if the terms are malformed.
 */
export async function drawJackpot(
  seed: string,
  clientSeed: string,
  step: bigint,
  costMinor: bigint,
  terms: Uint8Array,
) {
  const utf8 = new TextEncoder();
  const message = concatBytes(utf8.encode("edgereel/jackpot/1"), numberToBytesBE(step, 8), utf8.encode(clientSeed));
  const hmac = { name: "HMAC", hash: "SHA-256" };
  const key = await crypto.subtle.importKey("raw", Uint8Array.from(hexToBytes(seed)), hmac, false, ["sign"]);
  const random = new DataView(await crypto.subtle.sign("HMAC", key, Uint8Array.from(message)));
  const [value, roll] = [random.getBigUint64(0), random.getBigUint64(8)];
  const { tiers, shardDecides, equalShares } = decodeTerms(terms);
  const allWeight = tiers.reduce((sum, { weight }) => sum + weight, 0n);
  const maxCostMinor = equalShares && tiers.length > 1 ? (maxValue / allWeight + 1n) / 2n : maxValue / allWeight;
  const countedMinor = costMinor < maxCostMinor ? costMinor : maxCostMinor;
  const capped = tiers.filter(({ capMinor }) => capMinor);
  const cappedWeight = capped.reduce((sum, { weight }) => sum + weight, 0n);
  let rest = value;
  for (const tier of tiers) {
    const byPot = shardDecides && tier.capMinor > 0n;
    const share =
      byPot && !equalShares ? (maxValue - countedMinor * (allWeight - cappedWeight)) / cappedWeight : countedMinor;
    const spare = byPot && equalShares ? (maxValue - countedMinor * allWeight) / BigInt(capped.length) : 0n;
    if (rest >= share * tier.weight + spare) {
      rest -= share * tier.weight + spare;
      continue;
    }
    if (!byPot) return { value, roll, tier };
    const gapMinor = (countedMinor * tier.weight * tier.spanMinor) / (2n * (rest + 1n));
    if (!equalShares && 2n * share * gapMinor < tier.spanMinor * countedMinor) break;
    return { value, roll, tier, dropsAtMinor: gapMinor < tier.spanMinor ? tier.capMinor - gapMinor : tier.seedMinor };
  }
  return { value, roll };
}

/** Repeats a round's draw. After a "hit", the outcome also depends on the pot, which the page cannot verify. */
export async function jackpotCheckOf(
  seed: string,
  clientSeed: string,
  steps: Step[],
): Promise<"none" | "miss" | "hit" | "differs"> {
  const [first] = steps;
  if (!first || "action" in first.bet) return "none";
  const { jackpot, jackpotTerms, jackpotPotMinor = 0n, step, costMinor } = first.played;
  const prizes = steps.map(({ played: { jackpot } }) => String([jackpot?.pool, jackpot?.tier, jackpot?.prizeMinor]));
  const drawsAgain = steps.slice(1).some(({ played }) => played.jackpotTerms.length || played.jackpotPotMinor);
  if (new Set(prizes).size > 1 || drawsAgain) return "differs";
  if (jackpotTerms.length === 0) return jackpot || jackpotPotMinor ? "differs" : "none";
  const drawn = await drawJackpot(seed, clientSeed, step, costMinor, jackpotTerms).catch(() => undefined);
  if (jackpotPotMinor && drawn?.dropsAtMinor === undefined) return "differs";
  if (!drawn?.tier) return jackpot || !drawn ? "differs" : "miss";
  const { pool, name, seedMinor, capMinor, growthMinor } = drawn.tier;
  const { dropsAtMinor } = drawn;
  if (dropsAtMinor !== undefined && jackpotPotMinor < dropsAtMinor) {
    return jackpot || jackpotPotMinor < seedMinor ? "differs" : "miss";
  }
  const dropsAt = (potMinor: bigint) =>
    !capMinor ||
    (potMinor <= capMinor && (dropsAtMinor !== undefined || (drawn.roll * (capMinor - potMinor)) >> 64n < growthMinor));
  const fits = jackpot
    ? jackpot.pool === pool && jackpot.tier === name && jackpot.prizeMinor >= seedMinor && dropsAt(jackpot.prizeMinor)
    : !dropsAt(seedMinor);
  return fits ? "hit" : "differs";
}
