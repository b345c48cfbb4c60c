import { State } from "../common/parts";
import type { Polled } from "../common/poll";

/** Stands in for data that is loading, or says what is missing and why. It is empty once there is a value. */
export function Missing({ from, what }: { from: Polled<unknown>; what: string }) {
  if (from.value) return null;
  if (!from.error) return <p class="quiet">Loading …</p>;
  return (
    <p role="status">
      <State tone="held">
        {what}: {from.error}
      </State>
    </p>
  );
}
