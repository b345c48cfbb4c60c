// A player's page has one open form at a time. It is kept above the tables that offer it, because it must outlast a
// failover, or its idempotency key would be lost.

import { type ComponentChild, type ComponentChildren, createContext } from "preact";
import { useContext, useEffect, useRef, useState } from "preact/hooks";

type Form = (onClose: (result: string) => void) => ComponentChild;

interface DeskState {
  form?: ComponentChild;
  result?: string;
  /** The number of changes so far. */
  changes: number;
}

const Context = createContext<DeskState & { open?: (form: Form) => void }>({ changes: 0 });

export function Desk({ children }: { children: ComponentChildren }) {
  const [state, setState] = useState<DeskState>({ changes: 0 });
  const { changes } = state;
  const close = (result: string) => setState({ result, changes: changes + (result ? 1 : 0) });
  const open = (form: Form) => setState({ form: form(close), changes });
  return <Context.Provider value={{ ...state, open }}>{children}</Context.Provider>;
}

/** Returns a key for `usePoll` that reads again after each change, so that no table contradicts its result. */
export const useFreshKey = (key: string) => `${useContext(Context).changes}/${key}`;

/** A button that opens a form. */
export function Offer({ label, form }: { label: string; form: Form }) {
  const desk = useContext(Context);
  return (
    <button type="button" disabled={Boolean(desk.form)} onClick={() => desk.open?.(form)}>
      {label}
    </button>
  );
}

/** The open form, or the result of the last one. */
export function OpenForm() {
  const { form, result } = useContext(Context);
  const box = useRef<HTMLDivElement>(null);
  useEffect(() => {
    if (!box.current?.contains(document.activeElement))
      box.current?.querySelector<HTMLElement>("input, select")?.focus();
  }, [form]);
  return (
    <div ref={box} class="desk">
      {form}
      <p role="status">{result}</p>
    </div>
  );
}
