import type { Api } from "../api";
import type { ReportFilter, RevenueRow } from "../schema";
import { type Column, decimal, integer, text } from "./columns";
import { History } from "./history";
import { Coverage, Sheet } from "./sheet";

interface Layout {
  name: string;
  note: string;
  figures: Column<RevenueRow>[];
  charted: string[];
  includes: (row: RevenueRow) => boolean;
}

async function breakDown(api: Api, filter: ReportFilter, { name, note, figures, charted, includes }: Layout) {
  const read = async (group: string) => {
    const { rows, totals, ...rest } = await api.any("ReportService/GetRevenue", { filter, groupBy: [group] });
    return { ...rest, rows: rows.filter(includes), totals: totals.filter(includes) };
  };
  const [daily, brands, games] = await Promise.all([read("day"), read("operator"), read("game")]);
  const columns = [text<RevenueRow>("Currency", (r) => r.currency), ...figures];
  return (
    <>
      <Coverage of={daily.coverage} />
      <Sheet<RevenueRow> title={`${name} by currency`} {...daily} rows={daily.totals} columns={columns} note={note} />
      {daily.rows.length > 0 && (
        <>
          <History daily={daily} columns={figures.filter((column) => charted.includes(column.name))} />
          <Sheet<RevenueRow>
            title={`${name} by day`}
            {...daily}
            rows={daily.rows.toSorted((a, b) => b.day.localeCompare(a.day))}
            columns={[text("Day", (r) => r.day), ...columns]}
          />
          <Sheet<RevenueRow>
            title={`${name} by brand`}
            {...brands}
            columns={[text("Brand", (r) => r.operator), ...columns]}
          />
          <Sheet<RevenueRow> title={`${name} by game`} {...games} columns={[text("Game", (r) => r.game), ...columns]} />
        </>
      )}
    </>
  );
}

export const revenue = (api: Api, filter: ReportFilter) =>
  breakDown(api, filter, {
    name: "Revenue",
    note: "Gross gaming revenue (GGR) is turnover less wins. Net is GGR less the wins of free rounds. Wins include jackpot prizes.",
    figures: [
      decimal("GGR", (r) => r.ggrMinor),
      decimal("Turnover", (r) => r.turnoverMinor),
      decimal("Wins", (r) => r.winsMinor),
      decimal("Net", (r) => r.netMinor),
      decimal("Refunds", (r) => r.refundsMinor),
      integer("Rounds", (r) => r.rounds),
      integer("Players", (r) => r.players),
      decimal("Jackpot wins", (r) => r.jackpotWinsMinor),
    ],
    charted: ["GGR", "Turnover"],
    includes: () => true,
  });

export const freeRounds = (api: Api, filter: ReportFilter) =>
  breakDown(api, filter, {
    name: "Free rounds",
    note: "The cost is what the free rounds paid to players. The face value is the sum of their stakes.",
    figures: [
      decimal("Cost", (r) => r.freeWinsMinor),
      decimal("Face value", (r) => r.freeStakesMinor),
      integer("Rounds", (r) => r.freeRounds),
    ],
    charted: ["Cost", "Face value"],
    includes: (r) => r.freeRounds !== "0",
  });
