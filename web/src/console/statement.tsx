import { amount, type Currency, count, moment, money } from "../common/format";
import { State, Table } from "../common/parts";
import { usePoll } from "../common/poll";
import { actedBy } from "./actor";
import type { Api } from "./api";
import { limitName, limitValue } from "./limits";
import { toneOfDelivery } from "./marks";
import { Missing } from "./missing";
import { usePager } from "./pager";
import { roundLink } from "./route";
import type { GetStatementRequest, StatementLine } from "./schema";

function Reference({ line, currency }: { line: StatementLine; currency: Currency }) {
  if (line.round)
    return (
      <a href={roundLink(line.round, line.walletSeq)}>
        {line.game} round {line.round.split("-")[1]}
        {line.jackpot && `, ${line.jackpot.tier} jackpot: ${money(line.jackpot.prizeMinor, currency)}`}
      </a>
    );
  return (
    <span class="prose">
      {line.transactionId || line.grantId || line.game}
      {Object.entries(line.limits ?? {})
        .map(([kind, value]) => `${limitName(kind)}: ${limitValue(kind, value, currency)}`)
        .join("\n")}
      {line.originalTransactionId && ` (for ${line.originalTransactionId})`}
    </span>
  );
}

const kindOf = ({ kind, grantId, round }: StatementLine) => (grantId && round ? `${kind} (free)` : kind);

interface Listed {
  label: string;
  lines: StatementLine[];
  currency: Currency;
}

export function Entries({ label, lines, currency }: Listed) {
  return (
    <Table
      label={label}
      head={["#Entry", "Kind", "#Change", "#Balance", "#Held", "#Debt", "UTC", "Reference", "Reason", "By"]}
      rows={lines.map((line) => [
        line.walletSeq,
        count(line.walletSeq),
        kindOf(line),
        ...[line.changeMinor, line.balanceMinor, line.heldMinor, line.debtMinor].map((minor) =>
          amount(minor, currency),
        ),
        moment(line.timeMs),
        <Reference line={line} currency={currency} />,
        <span class="prose">{line.reason}</span>,
        <span class="prose">{actedBy(line)}</span>,
      ])}
    />
  );
}

/** A seamless wallet's entries have no balance in the ledger, so this shows what the casino pays and receives. */
export function CasinoEntries({ label, lines, currency }: Listed) {
  return (
    <Table
      label={label}
      head={[
        "#Entry",
        "Kind",
        "#Cost",
        "#Return",
        "Delivery",
        "#Balance shown",
        "UTC",
        "Reference",
        "Casino round",
        "Reason",
        "By",
      ]}
      rows={lines.map((line) => [
        line.walletSeq,
        count(line.walletSeq),
        kindOf(line),
        ...[line.costMinor, line.paidMinor].map((minor) => line.casinoRound && amount(minor, currency)),
        line.delivery && <State tone={toneOfDelivery(line.delivery)}>{line.delivery}</State>,
        line.casinoRound && amount(line.casinoBalanceMinor, currency),
        moment(line.timeMs),
        <Reference line={line} currency={currency} />,
        <code>{line.casinoRound}</code>,
        <span class="prose">{line.reason}</span>,
        <span class="prose">{actedBy(line)}</span>,
      ])}
    />
  );
}

/** A wallet's ledger entries, a page at a time. */
export function Statement({ api, request }: { api: Api; request: Partial<GetStatementRequest> }) {
  const [cursor, links] = usePager("entries");
  const polled = usePoll(JSON.stringify([request, cursor]), 3000, () =>
    api.any("OperatorService/GetStatement", { ...request, cursor, limit: 50, newestFirst: true }),
  );
  const page = polled.value;
  if (!page) return <Missing from={polled} what="The entries are not available" />;
  if (page.seamless)
    return (
      <>
        <p class="quiet">The casino books each round under its casino round id. Its deposits do not appear here.</p>
        <CasinoEntries label="Ledger entries" lines={page.lines} currency={page} />
        {links(page.nextCursor)}
      </>
    );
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
      <Entries label="Ledger entries" lines={page.lines} currency={page} />
      {links(page.nextCursor)}
    </>
  );
}
