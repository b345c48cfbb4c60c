import { useEffect, useState } from "preact/hooks";
import { messageOf } from "./site";

export interface Polled<T> {
  value?: T;
  error?: string;
}

/** Reads again and again while the component is shown. A failure replaces the value: old figures must not pass for new. */
export function usePoll<T>(key: string, everyMS: number, read: () => Promise<T>): Polled<T> {
  const [polled, setPolled] = useState<Polled<T> & { key: string }>({ key });
  useEffect(() => {
    let timer = 0;
    let shown = true;
    const again = async () => {
      const next = await read().then(
        (value) => ({ value }),
        (error) => ({ error: messageOf(error) }),
      );
      if (!shown) return;
      setPolled({ key, ...next });
      timer = setTimeout(again, everyMS);
    };
    void again();
    return () => {
      shown = false;
      clearTimeout(timer);
    };
  }, [key]);
  return polled.key === key ? polled : {};
}
