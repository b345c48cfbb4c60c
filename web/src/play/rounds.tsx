import { useState } from "preact/hooks";
import { amount, clock } from "../common/format";
import { State, Table } from "../common/parts";
import type { Round, Seat } from "./seat";

export function Rounds({ seat }: { seat: Seat }) {
  const [asked, setAsked] = useState<Round>();
  const verify = (round: Round) => {
    if (seat.busy) return;
    setAsked(round);
    void seat.verify(round);
  };
  const named = asked ?? seat.rounds[0];
  return (
    <>
      <h2>Your rounds</h2>
      <Table
        label="Your rounds"
        head={["Round", "#Cost", "#Return", "Proof"]}
        empty="Each round that you play can be verified here."
        rows={seat.rounds.map((round) => {
          const number = round.id.split("-")[1];
          const button = (
            <button
              type="button"
              aria-label={`Verify round ${number}`}
              aria-disabled={seat.busy}
              onClick={() => verify(round)}
            >
              Verify
            </button>
          );
          return [
            round.id,
            number,
            amount(round.costMinor, seat.wallet),
            amount(round.winMinor, seat.wallet),
            round.open ? "open" : button,
          ];
        })}
      />
      {named && (
        <p class="quiet">
          Round <code>{named.id}</code>
        </p>
      )}
      <p aria-live="polite" class="verdict">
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

export function Payments({ seat }: { seat: Seat }) {
  if (seat.payments.length === 0) return null;
  return (
    <>
      <h2>Payments</h2>
      <Table
        label="Payments"
        head={["UTC", "Kind", "#Amount"]}
        rows={seat.payments.map((p) => [
          String(p.walletSeq),
          clock(p.timeMs),
          p.kind,
          amount(p.changeMinor, seat.wallet),
        ])}
      />
    </>
  );
}
