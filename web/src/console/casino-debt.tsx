import { moment, money } from "../common/format";
import { State, Table } from "../common/parts";
import type { Api } from "./api";
import { Offer } from "./desk";
import { ItemStatus, itemLink, noteOf } from "./outbox";
import type { CasinoDebt as Debt, OutboxItem, Wallet } from "./schema";
import { canSettle, Settle } from "./settle";

interface Props {
  api: Api;
  wallet: Wallet;
  /** A node of v0.9.0 does not report it. */
  debt: Debt | undefined;
}

const nameOf = ({ kind, round }: OutboxItem) =>
  kind === "win" ? `Win of round ${round.split("-")[1]}` : "Stake of a cancelled bet";

function describeSums({ winsMinor, stakesMinor }: Debt, wallet: Wallet): string {
  const total = `The casino owes the player ${money(BigInt(winsMinor) + BigInt(stakesMinor), wallet)}`;
  if (stakesMinor === "0") return `${total} of wins.`;
  const stakes = "of cancelled bets, if it has booked them.";
  if (winsMinor === "0") return `${total} ${stakes}`;
  return `${total}: ${money(winsMinor, wallet)} of wins, and ${money(stakesMinor, wallet)} ${stakes}`;
}

/** The wins and the stakes of cancelled bets that a seamless casino has yet to pay to a wallet's player. */
export function CasinoDebt({ api, wallet, debt }: Props) {
  if (!debt)
    return (
      <p>
        The casino keeps this player's balance. What it owes them is listed only in the <a href="#outbox">outbox</a>.
      </p>
    );
  if (debt.items.length === 0) return <p>The casino keeps this player's balance, and owes them no win or refund.</p>;
  const isRefused = debt.items.some(({ status }) => status === "refused");
  const mayBeBooked = debt.items.some(({ kind, status }) => kind === "win" && status !== "refused");
  return (
    <>
      <p>
        <State tone={isRefused ? "act" : "held"}>
          <b>{describeSums(debt, wallet)}</b>
        </State>
      </p>
      {mayBeBooked && <p>The casino may have booked a win without responding, so check its records.</p>}
      <Table
        label="Owed by the casino"
        head={["Owed", "#Amount", "Status", "Since (UTC)", "Transaction", "Note"]}
        rows={debt.items.map((item) => [
          item.transactionId,
          <a href={itemLink(item)}>{nameOf(item)}</a>,
          money(item.amountMinor, item),
          <ItemStatus status={item.status} since={item.createdAtMs} />,
          moment(item.createdAtMs),
          <code>{item.transactionId}</code>,
          <>
            <div class="prose">{noteOf(item)}</div>
            {canSettle(api, item) && (
              <Offer label="Settle" form={(onClose) => <Settle api={api} item={item} onClose={onClose} />} />
            )}
          </>,
        ])}
      />
    </>
  );
}
