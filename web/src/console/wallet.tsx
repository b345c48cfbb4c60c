import { useState } from "preact/hooks";
import { amount, count, moment, money } from "../common/format";
import { State, Table } from "../common/parts";
import { usePoll } from "../common/poll";
import { actedBy } from "./actor";
import type { Api } from "./api";
import { Round } from "./round";
import type { StatementLine } from "./schema";

/** A wallet's ledger entries, a page at a time. */
export function Wallet({ api, wallet }: { api: Api; wallet: string }) {
  const [cursors, setCursors] = useState<string[]>([]);
  const [chosen, setChosen] = useState<StatementLine>();
  const cursor = cursors.at(-1) ?? "";
  const { value: page, error } = usePoll(cursor, 3000, () =>
    api.any("OperatorService/GetStatement", { wallet, cursor, limit: 50, newestFirst: true }),
  );
  if (!page) return <p class="quiet">{error ?? "…"}</p>;
  const changeMinor = page.lines.reduce((total, line) => total + BigInt(line.changeMinor), 0n);
  const right = BigInt(page.openingMinor) + changeMinor === BigInt(page.closingMinor);
  return (
    <>
      <p>
        <State tone={right ? "good" : "act"}>
          {right ? "Reconciled" : "Not reconciled"}: opening balance {amount(page.openingMinor, page)}, net change{" "}
          {amount(changeMinor, page)}, closing balance <b>{money(page.closingMinor, page)}</b>.
        </State>
      </p>
      <Table
        label="Ledger entries"
        head={["#Entry", "Kind", "#Change", "#Balance", "#Held", "#Debt", "UTC", "Game", "Reference", "By"]}
        rows={page.lines.map((line) => [
          line.walletSeq,
          count(line.walletSeq),
          line.grantId && line.round ? `${line.kind} (free)` : line.kind,
          amount(line.changeMinor, page),
          amount(line.balanceMinor, page),
          amount(line.heldMinor, page),
          amount(line.debtMinor, page),
          moment(line.timeMs),
          line.game,
          line.round ? (
            <button type="button" class="link" onClick={() => setChosen(line)}>
              round {line.round.split("-")[1]}
            </button>
          ) : (
            line.transactionId
          ),
          actedBy(line),
        ])}
      />
      <p class="row">
        <button type="button" disabled={!cursor} onClick={() => setCursors(cursors.slice(0, -1))}>
          Newer
        </button>
        <button type="button" disabled={!page.nextCursor} onClick={() => setCursors([...cursors, page.nextCursor])}>
          Older
        </button>
      </p>
      {chosen && <Round key={chosen.round} api={api} wallet={wallet} line={chosen} />}
    </>
  );
}
