import type { ComponentChildren } from "preact";
import { State, type Tone } from "../common/parts";

/** The heading of a page: the guarantee that the page checks, and its current status. */
export function Claim({ promise, tone, children }: { promise: string; tone: Tone; children: ComponentChildren }) {
  return (
    <div class="claim">
      <h1>{promise}</h1>
      <p>
        <State tone={tone}>{children}</State>
      </p>
    </div>
  );
}

/** The heading of a page whose data is loading or has failed to load. */
export function Unproved({ promise, error }: { promise: string; error: string | undefined }) {
  return (
    <Claim promise={promise} tone={error ? "held" : "none"}>
      {error ?? "Loading …"}
    </Claim>
  );
}
