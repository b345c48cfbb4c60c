/** The two clocks may differ by this much without a jump, because browsers round them. */
const toleranceMS = 1000;

/**
 * Measures time that includes the device's sleep, during which performance.now() stops in most browsers. Only the wall
 * clock shows sleep, so setting that clock forward looks the same. Setting it back has no effect.
 */
export class Stopwatch {
  readonly #beganMS = performance.now();
  #offsetMS = Date.now() - this.#beganMS;
  #jumpedMS = 0;

  get elapsedMS(): number {
    return performance.now() - this.#beganMS + this.jumpedMS;
  }

  /** The part of `elapsedMS` that only the wall clock has seen. */
  get jumpedMS(): number {
    const changeMS = Date.now() - performance.now() - this.#offsetMS;
    if (Math.abs(changeMS) >= toleranceMS) {
      this.#offsetMS += changeMS;
      this.#jumpedMS += Math.max(changeMS, 0);
    }
    return this.#jumpedMS;
  }
}
