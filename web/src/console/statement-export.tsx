import { useState } from "preact/hooks";
import { download } from "../common/download";
import { type Currency, count } from "../common/format";
import { messageOf } from "../common/site";
import { type Api, Refusal } from "./api";
import { decimal, text, toCSV } from "./reports/columns";
import type { GetStatementRequest, StatementLine } from "./schema";

type Row = StatementLine & Currency;

const maxAttempts = 30;
const retryMS = 1000;

/** A column that `edgereel wallet statement --csv` also has gets the same name. */
function columnsOf(seamless: boolean) {
  const atCasino = [text<Row>("casino_round", (l) => l.casinoRound), text<Row>("delivery", (l) => l.delivery)];
  const inLedger = [
    decimal<Row>("change", (l) => l.changeMinor),
    decimal<Row>("balance", (l) => l.balanceMinor),
    decimal<Row>("debt", (l) => l.debtMinor),
  ];
  return [
    text<Row>("time", (l) => new Date(Number(l.timeMs)).toISOString()),
    text<Row>("operation", (l) => l.kind),
    ...(seamless ? atCasino : inLedger),
    text<Row>("currency", (l) => l.currency),
    decimal<Row>("stake", (l) => l.costMinor),
    decimal<Row>("paid", (l) => l.paidMinor),
    text<Row>("transaction", (l) => l.transactionId),
    text<Row>("undoes", (l) => l.originalTransactionId),
    text<Row>("game", (l) => l.game),
    text<Row>("round", (l) => l.round),
    text<Row>("grant", (l) => l.grantId),
    text<Row>("reason", (l) => l.reason),
    text<Row>("person", (l) => l.person),
    text<Row>("actor", (l) => l.actor),
  ];
}

/** A long export meets rate limits and failovers, which must not make it start again. */
async function readPage(api: Api, request: Partial<GetStatementRequest>) {
  for (let attempt = 1; ; attempt++) {
    try {
      return await api.any("OperatorService/GetStatement", { ...request, limit: 500 });
    } catch (error) {
      if (error instanceof Refusal || attempt === maxAttempts) throw error;
      await new Promise((resolve) => setTimeout(resolve, retryMS));
    }
  }
}

/** Saves all of a wallet's entries in a period, oldest first. */
export function ExportStatement({ api, request }: { api: Api; request: Partial<GetStatementRequest> }) {
  const [{ running, status }, setState] = useState({ running: false, status: "" });
  const save = async () => {
    const rows: Row[] = [];
    setState({ running: true, status: "" });
    const first = await readPage(api, request);
    for (let page = first; ; page = await readPage(api, { ...request, cursor: page.nextCursor })) {
      rows.push(...page.lines.map((line) => ({ ...line, currency: first.currency, exponent: first.exponent })));
      if (!page.nextCursor) break;
      setState({ running: true, status: `Read ${count(rows.length)} entries …` });
    }
    const unlisted = first.earlier === "0" ? "" : ` The ledger cannot list ${count(first.earlier)} earlier ones.`;
    download(`statement_${first.wallet}.csv`, "text/csv", toCSV(columnsOf(first.seamless), rows));
    return `Entries saved: ${count(rows.length)}.${unlisted}`;
  };
  const finish = (text: string) => setState({ running: false, status: text });
  return (
    <p class="row">
      <button
        type="button"
        disabled={running}
        onClick={() => save().then(finish, (cause) => finish(`Nothing was saved: ${messageOf(cause)}`))}
      >
        Download the statement
      </button>
      <span role="status">{status}</span>
    </p>
  );
}
