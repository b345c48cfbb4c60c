import { useEffect, useState } from "preact/hooks";
import { messageOf } from "./site";

export interface Polled<T> {
  value?: T;
  error?: string;
}

/** Returns the polling interval for a call that scans all wallets or games. Slower calls are polled less often. */
export const sparingly = (tookMS: number) => Math.min(3000 + 20 * tookMS, 30_000);

/** How long the previous value stays visible during a slow read, such as one that tries several unresponsive nodes. */
const patienceMS = 10_000;

/**
 * Calls `read` periodically while the component is mounted. An error replaces the last value, so that stale
 * data never looks current.
 */
export function usePoll<T>(
  key: string,
  everyMS: number | ((tookMS: number, value: NoInfer<T> | undefined) => number),
  read: () => Promise<T>,
): Polled<T> {
  const [polled, setPolled] = useState<Polled<T> & { key: string }>({ key });
  useEffect(() => {
    let timer = 0;
    let shown = true;
    let failed = false;
    const again = async () => {
      const beganMS = performance.now();
      // Only the read can find out why it is slow, so the page shows that it is loading, or keeps its last error.
      if (!failed) timer = setTimeout(() => setPolled({ key }), patienceMS);
      const next: Polled<T> = await read().then(
        (value) => ({ value }),
        (error) => ({ error: messageOf(error) }),
      );
      clearTimeout(timer);
      if (!shown) return;
      failed = next.error !== undefined;
      setPolled({ key, ...next });
      timer = setTimeout(
        again,
        typeof everyMS === "number" ? everyMS : everyMS(performance.now() - beganMS, next.value),
      );
    };
    void again();
    return () => {
      shown = false;
      clearTimeout(timer);
    };
  }, [key]);
  return polled.key === key ? polled : {};
}
