import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { clock } from "../common/format";
import { State, Table } from "../common/parts";
import type { PlayState, Round } from "./state";

export function Rounds({ state }: { state: PlayState }) {
  const [asked, setAsked] = useState<Round>();
  const verify = (round: Round) => {
    if (state.busy) return;
    setAsked(round);
    void state.verify(round);
  };
  const named = asked ?? state.rounds[0];
  const verdict = useRef<HTMLParagraphElement>(null);
  useLayoutEffect(() => {
    if (asked?.verdict) verdict.current?.scrollIntoView({ block: "nearest" });
  }, [asked?.verdict]);
  return (
    <>
      <h2>Your rounds</h2>
      <Table
        label="Your rounds"
        head={["Round", "#Cost", "#Return", "Proof"]}
        empty="Each round that you play can be verified here."
        rows={state.rounds.map((round) => {
          const number = round.id.split("-")[1];
          const button = (
            <button
              type="button"
              aria-label={`Verify round ${number}`}
              aria-disabled={state.busy}
              onClick={() => verify(round)}
            >
              Verify
            </button>
          );
          return [
            round.id,
            number,
            round.costMinor ? state.money(round.costMinor) : "free",
            state.money(round.winMinor),
            round.open ? "open" : button,
          ];
        })}
      />
      {named && (
        <p class="quiet">
          Round <code>{named.id}</code>
        </p>
      )}
      <p ref={verdict} aria-live="polite" class="verdict">
        {asked?.verdict && <State tone={asked.verdict.tone}>{asked.verdict.text}</State>}
      </p>
      {asked?.verdict?.seed && (
        <p class="quiet">
          Seed <code>{asked.verdict.seed}</code>
        </p>
      )}
    </>
  );
}

export function Payments({ state }: { state: PlayState }) {
  if (state.payments.length === 0) return null;
  return (
    <>
      <h2>Payments</h2>
      <Table
        label="Payments"
        head={["UTC", "Kind", "#Amount"]}
        rows={state.payments.map((p) => [String(p.walletSeq), clock(p.timeMs), p.kind, state.money(p.changeMinor)])}
      />
    </>
  );
}
