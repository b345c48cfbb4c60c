import { messageOf } from "../../common/site";
import type { Api } from "../api";
import { Missing } from "../missing";
import type { JackpotRow, ReportFilter } from "../schema";
import { decimal, integer, text } from "./columns";
import { Sheet } from "./sheet";

async function read(api: Api, filter: ReportFilter) {
  const { coverage, rows } = await api.any("ReportService/GetJackpotReport", { filter: { ...filter, game: "" } });
  if (rows.length === 0) return null;
  return (
    <Sheet<JackpotRow>
      title="Jackpot liability"
      note="Closing is what the brand owes to future winners, without the seed. The table covers all games."
      coverage={coverage}
      rows={rows.toSorted((a, b) => b.day.localeCompare(a.day))}
      columns={[
        text("Day", (r) => r.day),
        text("Brand", (r) => r.operator),
        text("Pot", (r) => `${r.pool}/${r.tier}`),
        text("Currency", (r) => r.currency),
        decimal("Opening", (r) => r.openingMinor),
        decimal("Contributions", (r) => r.contributionsMinor),
        decimal("Seeds", (r) => r.seedsMinor),
        decimal("Prizes", (r) => r.prizesMinor),
        decimal("Adjustments", (r) => r.adjustmentsMinor),
        decimal("Restores", (r) => r.restoresMinor),
        decimal("Closing", (r) => r.closingMinor),
        integer("Wins", (r) => r.wins),
      ]}
    />
  );
}

/** A further part of a report. It is empty without a pot, and does not fail the other parts. */
export const jackpotLiability = (api: Api, filter: ReportFilter) =>
  read(api, filter).catch((error) => (
    <Missing from={{ error: messageOf(error) }} what="The jackpots are not available" />
  ));
