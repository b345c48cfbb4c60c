const domain = new TextEncoder().encode("edgereel/seed-commitment/1");

function toHex(bytes: Uint8Array): string {
  return Array.from(bytes, (byte) => byte.toString(16).padStart(2, "0")).join("");
}

export function fromHex(text: string): Uint8Array<ArrayBuffer> {
  return Uint8Array.from(text.match(/../g) ?? [], (pair) => Number.parseInt(pair, 16));
}

/** Returns 128 random bits in hex, for an idempotency key or a client seed. */
export function randomHex(): string {
  return toHex(crypto.getRandomValues(new Uint8Array(16)));
}

/** The commitment to a server's seed: SHA-256 of the domain's length, the domain and the seed. */
export async function commitmentOf(seedHex: string): Promise<string> {
  const seed = fromHex(seedHex);
  const digest = await crypto.subtle.digest("SHA-256", Uint8Array.of(0, 0, 0, domain.length, ...domain, ...seed));
  return toHex(new Uint8Array(digest));
}
