const climbMS = 5000;

/** Counts up to the amount that a pot has already reached, so that it never promises more. A fall shows at once. */
export class Ticker {
  #from: bigint;
  #to: bigint;
  #sinceMS = 0;

  constructor(amountMinor: bigint) {
    this.#from = amountMinor;
    this.#to = amountMinor;
  }

  shown(committedMinor: bigint, nowMS: number): bigint {
    const elapsedMS = BigInt(Math.floor(Math.min(nowMS - this.#sinceMS, climbMS)));
    const current = this.#from + ((this.#to - this.#from) * elapsedMS) / BigInt(climbMS);
    if (committedMinor === this.#to) return current;
    this.#from = committedMinor < this.#to ? committedMinor : current;
    this.#to = committedMinor;
    this.#sinceMS = nowMS;
    return this.#from;
  }
}
