import { useState } from "preact/hooks";
import { age, count, money, plural } from "../common/format";
import { State, Table, type Tone } from "../common/parts";
import { sparingly, usePoll } from "../common/poll";
import { type Api, sum } from "./api";
import { Claim, Unproved } from "./claim";
import { Missing } from "./missing";
import { roundLink, walletLink } from "./route";
import type { Brand, OutboxItem, OutboxTotal } from "./schema";
import { canSettle, describeApproval, Settle } from "./settle";

/** The roles that may list the outbox. */
export const outboxRoles = ["auditor", "admin", "read-players", "reports", "payments"] as const;

const promise = "Every win and refund reaches the casino";
const itemsPerPage = 50;
/** An item that is still being sent after this long is no longer routine. */
const lateMS = 60_000;

const meanings: Record<string, string> = {
  pending: "It is being sent, unless staff have begun to settle it.",
  unmatched: "The casino has not seen the bet. Its cancellation is repeated in case the bet arrives late.",
  refused: "The casino has refused it. Ask the casino to accept it, or to correct the player's account by hand.",
  in_doubt: "The bet is from before a restore, and may have been played. Run edgereel operator reconcile.",
  held: "It waits until an administrator resumes the brand's outbox.",
};

const statusName = (status: string) => status.replace("_", " ");

function toneOf(status: string, createdAtMs: string): Tone {
  if (status === "pending") return Date.now() - Number(createdAtMs) > lateMS ? "held" : "good";
  return status === "unmatched" ? "none" : "act";
}

export const ItemStatus = ({ status, since }: { status: string; since: string }) => (
  <State tone={toneOf(status, since)}>{statusName(status)}</State>
);

/** Returns the seamless brands that the token can see. */
export async function seamlessBrands(api: Api): Promise<Brand[]> {
  if (!api.can(...outboxRoles)) return [];
  return (await api.any("BrandService/ListBrands", {})).brands.filter(({ seamless }) => seamless);
}

export function HeldOutboxes({ brands }: { brands: Brand[] }) {
  const held = brands.filter(({ outboxHeld }) => outboxHeld).map(({ operator }) => operator);
  if (held.length === 0) return null;
  return (
    <p role="status">
      <State tone="act">
        The outbox of {held.join(", ")} is held, because this cluster was restored or recovered. Nothing is sent to the
        casino, and its players cannot bet, until an administrator resumes the outbox.
      </State>
    </p>
  );
}

function Summary({ totals }: { totals: OutboxTotal[] }) {
  const tones = totals.map((total) => toneOf(total.status, total.oldestCreatedAtMs));
  const items = plural(sum(totals.map((total) => Number(total.items))), "transaction");
  const oldestMS = Math.min(...totals.map((total) => Number(total.oldestCreatedAtMs)));
  return (
    <>
      <Claim promise={promise} tone={(["act", "held"] as const).find((tone) => tones.includes(tone)) ?? "good"}>
        {totals.length === 0
          ? "Nothing is waiting for a casino's wallet."
          : `Casinos have not acknowledged ${items}. The oldest has waited ${age(oldestMS)}.`}
      </Claim>
      {totals.length > 0 && (
        <Table
          label="Outbox totals"
          head={["Brand", "Kind", "Status", "#Items", "#Amount", "#Oldest", "Meaning"]}
          rows={totals.map((total, i) => [
            i,
            total.operator,
            total.kind,
            <ItemStatus status={total.status} since={total.oldestCreatedAtMs} />,
            count(total.items),
            money(total.amountMinor, total),
            age(total.oldestCreatedAtMs),
            <div class="reason">{meanings[total.status]}</div>,
          ])}
        />
      )}
    </>
  );
}

/** Says why an item is waiting. */
export function noteOf(item: OutboxItem): string {
  const stopped = item.approver && `It is no longer sent. ${describeApproval(item)}`;
  return [item.lastError || item.refusal, stopped].filter(Boolean).join("\n");
}

/** A bet that was not played has no round, so its link leads to the transaction. */
export const itemLink = ({ round, wallet, transactionId }: OutboxItem) =>
  round ? roundLink(round) : walletLink(wallet, { transaction: transactionId });

function Items({ api, items, onSettle }: { api: Api; items: OutboxItem[]; onSettle?: (item: OutboxItem) => void }) {
  const linked = api.can("read-players", "reports", "auditor");
  return (
    <Table
      label="Outbox items"
      head={["Transaction", "Status", "#Amount", "#Age", "Brand", "Round or wallet", "Note"]}
      empty="There are no such items."
      rows={items.map((item) => [
        item.transactionId,
        <code>{item.transactionId}</code>,
        <ItemStatus status={item.status} since={item.createdAtMs} />,
        money(item.amountMinor, item),
        age(item.createdAtMs),
        item.operator,
        linked ? <a href={itemLink(item)}>…{(item.round || item.wallet).slice(26)}</a> : <code>{item.wallet}</code>,
        <>
          <div class="prose">{noteOf(item)}</div>
          {onSettle && canSettle(api, item) && (
            <button type="button" aria-label={`Settle ${item.transactionId}`} onClick={() => onSettle(item)}>
              Settle
            </button>
          )}
        </>,
      ])}
    />
  );
}

/** The bets, wins and cancellations that seamless brands' wallets have not acknowledged. */
export function Outbox({ api }: { api: Api }) {
  const [{ status, cursor }, setPage] = useState({ status: "", cursor: "" });
  const [settling, setSettling] = useState<OutboxItem>();
  const [result, setResult] = useState("");
  const brands = usePoll("", 10_000, () => seamlessBrands(api));
  const polled = usePoll(JSON.stringify([status, cursor, result]), sparingly, () =>
    api.any("OutboxService/ListOutbox", { status, cursor, limit: itemsPerPage }),
  );
  const page = polled.value;
  const close = (text: string) => {
    setResult(text);
    setSettling(undefined);
  };
  return (
    <>
      {page ? <Summary totals={page.totals} /> : <Unproved promise={promise} error={polled.error} />}
      {brands.error && <Missing from={brands} what="It is not known whether an outbox is held" />}
      <HeldOutboxes brands={brands.value ?? []} />
      <h2>Items, oldest first</h2>
      <div class="row">
        <label>
          Status{" "}
          <select value={status} onChange={(event) => setPage({ status: event.currentTarget.value, cursor: "" })}>
            <option value="">all</option>
            {Object.keys(meanings).map((one) => (
              <option key={one} value={one}>
                {statusName(one)}
              </option>
            ))}
          </select>
        </label>
        <span role="status">{result}</span>
      </div>
      {/* The form is outside the table, so that it outlasts a failed read. */}
      <div class="settling">{settling && <Settle api={api} item={settling} onClose={close} />}</div>
      {page && <Items api={api} items={page.items} onSettle={settling ? undefined : setSettling} />}
      {(cursor || page?.nextCursor) && (
        <p class="row">
          <button type="button" disabled={!cursor} onClick={() => setPage({ status, cursor: "" })}>
            Oldest items
          </button>
          <button
            type="button"
            disabled={!page?.nextCursor}
            onClick={() => setPage({ status, cursor: page?.nextCursor ?? "" })}
          >
            Newer items
          </button>
        </p>
      )}
    </>
  );
}
