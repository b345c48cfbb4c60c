import { useState } from "preact/hooks";

/** Pages through a list that is sorted newest first. It returns the cursor, and a function that renders the buttons. */
export function usePager(items: string) {
  const [cursors, setCursors] = useState<string[]>([]);
  const cursor = cursors.at(-1) ?? "";
  const buttons = (next = "") =>
    (cursor || next) && (
      <p class="row">
        <button type="button" disabled={!cursor} onClick={() => setCursors(cursors.slice(0, -1))}>
          Newer {items}
        </button>
        <button type="button" disabled={!next} onClick={() => setCursors([...cursors, next])}>
          Older {items}
        </button>
      </p>
    );
  return [cursor, buttons] as const;
}
