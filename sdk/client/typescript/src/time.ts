/** Runs `work` with a signal that aborts when one of `signals` aborts, `limitMS` elapses, or the work finishes. */
export async function within<T>(
  limitMS: number,
  signals: (AbortSignal | undefined)[],
  work: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  const controller = new AbortController();
  const abort = () => controller.abort();
  const timer = setTimeout(abort, Math.min(limitMS, 2 ** 31 - 1)); // longer timers fire at once
  for (const signal of signals) {
    if (signal?.aborted) abort();
    signal?.addEventListener("abort", abort);
  }
  try {
    return await work(controller.signal);
  } finally {
    clearTimeout(timer);
    for (const signal of signals) signal?.removeEventListener("abort", abort);
    abort();
  }
}

/** Returns the result of the first promise to settle, or undefined if `limitMS` elapses or the signal aborts. */
export function first<T>(promises: Iterable<Promise<T>>, limitMS: number, signal: AbortSignal): Promise<T | undefined> {
  return within(limitMS, [signal], (over) => {
    const ended = new Promise<undefined>((resolve) => {
      if (over.aborted) resolve(undefined);
      over.addEventListener("abort", () => resolve(undefined));
    });
    return Promise.race([...promises, ended]);
  });
}

/** Varies a delay by up to a fifth, so that players who were interrupted together do not return together. */
export function jitter(ms: number): number {
  return ms * (0.8 + 0.4 * Math.random());
}
