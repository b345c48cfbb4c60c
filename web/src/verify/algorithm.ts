/**
 * The seed names its algorithm, so the server cannot pick one after it has committed to the seed. The result is
 * undefined for an algorithm that is newer than this code.
 */
export function algorithmOf(seedHex: string): 1 | 2 | undefined {
  const named = seedHex.startsWith("45524452415753") ? Number.parseInt(seedHex.slice(14, 16), 16) : 1;
  if (named > 2) return undefined;
  return named === 2 ? 2 : 1;
}
