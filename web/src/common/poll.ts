import { useEffect, useState } from "preact/hooks";
import { messageOf } from "./site";

export interface Polled<T> {
  value?: T;
  error?: string;
}

/** The pause after a call that walks through all wallets: a large ledger is asked less often. */
export const sparingly = (tookMS: number) => Math.min(3000 + 20 * tookMS, 30_000);

/** A read may try one silent node after the other. The old value stays no longer than this meanwhile. */
const patienceMS = 10_000;

/** Reads again and again while the component is shown. A failure replaces the value: old figures must not pass for new. */
export function usePoll<T>(key: string, everyMS: number | typeof sparingly, read: () => Promise<T>): Polled<T> {
  const [polled, setPolled] = useState<Polled<T> & { key: string }>({ key });
  useEffect(() => {
    let timer = 0;
    let shown = true;
    const again = async () => {
      const beganMS = performance.now();
      timer = setTimeout(() => setPolled({ key, error: "The nodes are slow to answer." }), patienceMS);
      const next = await read().then(
        (value) => ({ value }),
        (error) => ({ error: messageOf(error) }),
      );
      clearTimeout(timer);
      if (!shown) return;
      setPolled({ key, ...next });
      timer = setTimeout(again, typeof everyMS === "number" ? everyMS : everyMS(performance.now() - beganMS));
    };
    void again();
    return () => {
      shown = false;
      clearTimeout(timer);
    };
  }, [key]);
  return polled.key === key ? polled : {};
}
