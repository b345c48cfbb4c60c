// The reports that have no charts.

import { moment } from "../../common/format";
import { State } from "../../common/parts";
import type { Api } from "../api";
import { roundLink } from "../route";
import type { LiabilityRow, ReconciliationRow, ReportedRound, ReportFilter, ReturnRow } from "../schema";
import { type Column, decimal, fraction, integer, text } from "./columns";
import { jackpotLiability } from "./jackpots";
import { Coverage, Sheet } from "./sheet";
import { undelivered } from "./undelivered";

const winsPerCurrency = 50;

const SingleSheet: typeof Sheet = (props) => (
  <>
    <Coverage of={props.coverage} />
    <Sheet {...props} />
  </>
);

export async function returns(api: Api, filter: ReportFilter) {
  return (
    <SingleSheet<ReturnRow>
      title="Return to player"
      note="Actual is wins divided by turnover. Mean gives each round the same weight. A correct game's mean is within the band with a probability of at least 99%."
      {...(await api.any("ReportService/GetReturns", { filter }))}
      columns={[
        text("Game", (r) => r.game),
        text(
          "Verdict",
          (r) => r.verdict,
          ({ verdict }) => (
            <State tone={verdict === "within" ? "good" : verdict === "unknown" ? "none" : "held"}>{verdict}</State>
          ),
        ),
        text("Version", (r) => r.version || r.moduleDigest.slice(0, 12)),
        text("Mode", (r) => r.mode),
        text("Currency", (r) => r.currency),
        integer("Rounds", (r) => r.rounds),
        fraction("Declared", (r) => r.declaredRtp),
        fraction("Actual", (r) => r.actualRtp),
        fraction("Mean", (r) => r.meanRtp),
        fraction("Band from", (r) => r.bandLow),
        fraction("Band to", (r) => r.bandHigh),
      ]}
    />
  );
}

export async function liability(api: Api, filter: ReportFilter) {
  const parts = await Promise.all([
    openRounds(api, filter),
    undelivered(api, filter),
    jackpotLiability(api, { ...filter, fromDay: "today", toDay: "today" }),
  ]);
  return (
    <>
      {parts[0]}
      {parts[1]}
      {parts[2]}
    </>
  );
}

async function openRounds(api: Api, filter: ReportFilter) {
  return (
    <SingleSheet<LiabilityRow>
      title="Liability"
      note="These rounds are open now, so the period does not apply."
      {...(await api.any("ReportService/GetLiability", { filter }))}
      columns={[
        text("Brand", (r) => r.operator),
        text("Game", (r) => r.game),
        text("Currency", (r) => r.currency),
        decimal("Liability", (r) => r.liabilityMinor),
        decimal("Stakes", (r) => r.stakesMinor),
        decimal("Wins so far", (r) => r.winsMinor),
        integer("Open rounds", (r) => r.openRounds),
        text("Oldest (UTC)", (r) => moment(r.oldestOpenedAtMs)),
      ]}
    />
  );
}

export async function largeWins(api: Api, filter: ReportFilter) {
  const { coverage, rounds } = await api.any("ReportService/ListLargeWins", { filter, limit: winsPerCurrency });
  return (
    <SingleSheet<ReportedRound>
      title="Large wins"
      note={`The table has up to ${winsPerCurrency} wins in each currency. A win includes its jackpot prize.`}
      coverage={coverage}
      rows={rounds}
      columns={[
        text(
          "Round",
          (r) => r.round,
          ({ round }) => (
            <a href={roundLink(round)} class="figure">
              …{round.slice(26)}
            </a>
          ),
        ),
        text("Currency", (r) => r.currency),
        decimal("Win", (r) => r.winMinor),
        decimal("Cost", (r) => r.costMinor),
        text("Game", (r) => r.game),
        text("Mode", (r) => r.mode),
        text("Brand", (r) => r.operator),
        text("Closed (UTC)", (r) => moment(r.closedAtMs)),
        text("Free-round grant", (r) => r.grant),
        decimal("Jackpot win", (r) => r.jackpotMinor),
      ]}
    />
  );
}

export async function reconciliation(api: Api, filter: ReportFilter) {
  const parts = await Promise.all([balances(api, filter), jackpotLiability(api, filter)]);
  return (
    <>
      {parts[0]}
      {parts[1]}
    </>
  );
}

async function balances(api: Api, filter: ReportFilter) {
  const { coverage, rows } = await api.any("ReportService/GetReconciliation", { filter });
  const casinoColumns = [
    decimal<ReconciliationRow>("From casino", (r) => r.fromCasinoMinor),
    decimal<ReconciliationRow>("To casino", (r) => r.toCasinoMinor),
  ];
  const part = (name: string, minor: (row: ReconciliationRow) => string): Column<ReconciliationRow> => {
    const column = decimal(name, minor);
    return {
      ...column,
      value: (r) => (r.correctionsSplit ? column.value(r) : ""),
      show: (r) => (r.correctionsSplit ? column.show(r) : "not split"),
    };
  };
  const seamless = rows.some((r) => BigInt(r.fromCasinoMinor ?? 0) || BigInt(r.toCasinoMinor ?? 0));
  return (
    <SingleSheet<ReconciliationRow>
      title="Reconciliation"
      note="The players' opening balance plus the amounts after it is their closing balance. It covers all games. The columns after Closing split the corrections."
      coverage={coverage}
      rows={rows.toSorted((a, b) => b.day.localeCompare(a.day))}
      columns={[
        text("Day", (r) => r.day),
        text("Brand", (r) => r.operator),
        text("Currency", (r) => r.currency),
        decimal("Opening", (r) => r.openingMinor),
        decimal("Deposits", (r) => r.depositsMinor),
        decimal("Withdrawals", (r) => r.withdrawalsMinor),
        decimal("Corrections", (r) => r.correctionsMinor),
        decimal("Stakes", (r) => r.stakesMinor),
        decimal("Wins", (r) => r.winsMinor),
        decimal("Debt change", (r) => r.debtChangeMinor),
        ...(seamless ? casinoColumns : []),
        decimal("Closing", (r) => r.closingMinor),
        part("Chargebacks", (r) => r.chargebacksMinor),
        part("Manual corrections", (r) => r.manualCorrectionsMinor),
        part("Reversed deposits", (r) => r.reversedDepositsMinor),
        part("Reversed withdrawals", (r) => r.reversedWithdrawalsMinor),
      ]}
    />
  );
}
