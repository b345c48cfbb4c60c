import { operate } from "./browser.js";

/** Gives games a pool that every round of 100 minor units or more wins. Its seed is one, and such a round adds another. */
export async function certainPool(t, games, { name = "Gold <i>Rush</i>", currency = "EUR", displayName } = {}) {
  const id = crypto.randomUUID().slice(0, 8);
  const tiers = [{ name: "grand", displayName, ratePpm: 10_000, seedMinor: 1, oddsMinor: 100 }];
  const pool = { id, name, currency, games, tiers };
  const names = new Set();
  const set = (pools) => {
    for (const tier of pools.flatMap((one) => one.tiers)) names.add(`${id}/${tier.name}`);
    return operate("BrandService/SetBrand", { reason: "a test", jackpots: { pools }, allowRemoval: [...names] });
  };
  await set([pool]);
  t.after(() => set([]));
  const fill = async (amountMinor) => {
    const to = { operator: "demo", pool: id, currency, tier: "grand" };
    const adjustment = { id: crypto.randomUUID(), to, amountMinor };
    for (const person of ["ann", "ben"])
      await operate("BrandService/AdjustJackpot", { adjustment, person, reason: "a test" });
  };
  const change = (fields) => set([{ ...pool, ...fields }]);
  return { id, fill, pause: () => change({ paused: true }), setTiers: (tiers) => change({ tiers }) };
}
