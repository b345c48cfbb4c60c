// An independent implementation of the draw algorithms, as specified in docs/reference/abi.md.

import { chacha20 } from "@noble/ciphers/chacha.js";
import { bytesToHex, concatBytes, numberToBytesBE } from "@noble/ciphers/utils.js";
import { algorithmOf } from "./algorithm";

export function field(value: Uint8Array | string): Uint8Array {
  const bytes = typeof value === "string" ? new TextEncoder().encode(value) : value;
  return concatBytes(numberToBytesBE(bytes.length, 4), bytes);
}

export async function sha256(bytes: Uint8Array): Promise<Uint8Array> {
  return new Uint8Array(await crypto.subtle.digest("SHA-256", Uint8Array.from(bytes)));
}

export interface Context {
  seed: Uint8Array;
  clientSeed: Uint8Array | string;
  module: Uint8Array;
  round: bigint;
  nonce: bigint;
}

export class Draws {
  /** Index, bound, value and rejected words of each draw. */
  readonly #log: number[] = [];
  #words = 0;

  private constructor(
    readonly key: Uint8Array,
    readonly algorithm: number,
  ) {}

  static async of({ seed, clientSeed, module, round, nonce }: Context): Promise<Draws> {
    const algorithm = algorithmOf(bytesToHex(seed));
    if (!algorithm) throw new Error("this verifier is too old to judge");
    const context = concatBytes(
      field("edgereel/draws/1"),
      numberToBytesBE(algorithm, 2),
      field(clientSeed),
      ...(algorithm === 1 ? [field(module), numberToBytesBE(round, 8)] : []),
      numberToBytesBE(nonce, 8),
    );
    const key = await crypto.subtle.importKey("raw", Uint8Array.from(seed), { name: "HMAC", hash: "SHA-256" }, false, [
      "sign",
    ]);
    return new Draws(new Uint8Array(await crypto.subtle.sign("HMAC", key, Uint8Array.from(context))), algorithm);
  }

  draw(bound: number): number {
    for (let rejected = 0; ; rejected++) {
      const product = BigInt(this.#word()) * BigInt(bound);
      if (product % 2n ** 32n < 2n ** 32n % BigInt(bound)) continue;
      const value = Number(product >> 32n);
      this.#log.push(this.#log.length / 4, bound, value, rejected);
      return value;
    }
  }

  async digest(): Promise<string> {
    const numbers = [this.#log.length / 4, ...this.#log].map((n) => numberToBytesBE(n, 4));
    const algorithm = numberToBytesBE(this.algorithm, 2);
    return bytesToHex(await sha256(concatBytes(field("edgereel/draw-log/1"), algorithm, ...numbers)));
  }

  #word(): number {
    const at = this.#words++;
    const block = chacha20(this.key, new Uint8Array(12), new Uint8Array(64), undefined, at >> 4);
    return new DataView(block.buffer, block.byteOffset).getUint32((at % 16) * 4, true);
  }
}
