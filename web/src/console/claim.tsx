import type { ComponentChildren } from "preact";
import { State, type Tone } from "../common/parts";

/** Opens a page: the promise that it is about, and the evidence. */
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

/** A promise without evidence, so far. */
export function Unproved({ promise, error }: { promise: string; error: string | undefined }) {
  return (
    <Claim promise={promise} tone={error ? "held" : "none"}>
      {error ?? "Asking the nodes …"}
    </Claim>
  );
}
