import { age, moment } from "../../common/format";
import { messageOf } from "../../common/site";
import type { Api } from "../api";
import { Missing } from "../missing";
import { HeldOutboxes, ItemStatus, seamlessBrands } from "../outbox";
import type { OutboxTotal, ReportFilter } from "../schema";
import { decimal, integer, text } from "./columns";
import { Sheet } from "./sheet";

/** The outbox is read from the shards' leaders, so it is complete but never final. */
const live = {
  fromDay: "",
  toDay: "",
  provisional: true,
  watermarkMs: "0",
  missingRecords: "0",
  deletedDays: [],
  detailsFromDay: "",
  restatements: [],
  lostIntervals: [],
};

async function read(api: Api, { operator, currency }: ReportFilter) {
  const brands = (await seamlessBrands(api)).filter((brand) => !operator || brand.operator === operator);
  if (brands.length === 0) return null;
  const { totals } = await api.any("OutboxService/ListOutbox", { operator, limit: 1 });
  return (
    <>
      <HeldOutboxes brands={brands} />
      <Sheet<OutboxTotal>
        title="Not acknowledged by casinos"
        note="These bets, wins and cancellations of seamless brands are in the outbox now. The table covers all games."
        coverage={live}
        rows={totals.filter((total) => !currency || total.currency === currency)}
        columns={[
          text("Brand", (r) => r.operator),
          text("Currency", (r) => r.currency),
          text("Kind", (r) => r.kind),
          text(
            "Status",
            (r) => r.status,
            (r) => <ItemStatus status={r.status} since={r.oldestCreatedAtMs} />,
          ),
          decimal("Amount", (r) => r.amountMinor),
          integer("Items", (r) => r.items),
          text(
            "Oldest (UTC)",
            (r) => moment(r.oldestCreatedAtMs),
            (r) => `${moment(r.oldestCreatedAtMs)}, ${age(r.oldestCreatedAtMs)} ago`,
          ),
        ]}
      />
    </>
  );
}

/** The second part of the liability report. It is empty without a seamless brand, and does not fail the first. */
export const undelivered = (api: Api, filter: ReportFilter) =>
  read(api, filter).catch((error) => (
    <Missing from={{ error: messageOf(error) }} what="What casinos have not acknowledged is not available" />
  ));
