import { operate } from "./browser.js";

/** Gives games a pool that every round of one euro or more wins. Its seed is one cent, and such a round adds another. */
export async function certainPool(t, games) {
  const id = crypto.randomUUID().slice(0, 8);
  const tiers = [{ name: "grand", ratePpm: 10_000, seedMinor: 1, oddsMinor: 100 }];
  const pool = { id, name: "Gold <i>Rush</i>", currency: "EUR", games, tiers };
  const set = (pools) => operate("BrandService/SetBrand", { reason: "a test", jackpots: { pools } });
  await set([pool]);
  t.after(() => set([]));
  const fill = async (amountMinor) => {
    const to = { operator: "demo", pool: id, currency: "EUR", tier: "grand" };
    const adjustment = { id: crypto.randomUUID(), to, amountMinor };
    for (const person of ["ann", "ben"])
      await operate("BrandService/AdjustJackpot", { adjustment, person, reason: "a test" });
  };
  return { id, fill, pause: () => set([{ ...pool, paused: true }]) };
}
