/** The seed names its algorithm, so the server cannot pick one after it has committed to the seed. */
export function algorithmOf(seedHex: string): 1 | 2 {
  return seedHex.startsWith("4552445241575302") ? 2 : 1;
}
