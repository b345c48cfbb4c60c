import uPlot from "uplot";
import { Plot } from "../plot";
import type { GetRevenueResponse, RevenueRow } from "../schema";
import type { Column } from "./columns";

const dayMS = 86_400_000;
const maxCurrencies = 3;
const dayNumber = (day: string) => Date.parse(day) / dayMS;
const dayFormat = new Intl.DateTimeFormat("en-US", { month: "short", day: "numeric", timeZone: "UTC" });
const amountFormat = new Intl.NumberFormat("en-US", { notation: "compact", maximumSignificantDigits: 4 });

function DailyBars({
  title,
  rows,
  column,
  days,
}: {
  title: string;
  rows: RevenueRow[];
  column: Column<RevenueRow>;
  days: number[];
}) {
  const values = new Map(rows.map((row) => [dayNumber(row.day), Number(column.value(row))]));
  return (
    <div>
      <h2>{title}</h2>
      <Plot
        label={title}
        data={[days, days.map((day) => values.get(day) ?? null)]}
        options={(axis, colour) => ({
          scales: {
            x: { time: false, range: ({ data: [x] }) => [(x[0] ?? 0) - 0.6, (x[x.length - 1] ?? 0) + 0.6] },
            y: {
              range: (_, least, most) => (least || most ? [Math.min(0, least * 1.1), Math.max(0, most * 1.1)] : [0, 1]),
            },
          },
          axes: [
            {
              ...axis,
              size: 26,
              grid: { show: false },
              incrs: [1, 2, 7, 14, 28, 56, 112],
              values: (_, ticks) => ticks.map((day) => dayFormat.format(day * dayMS)),
            },
            { ...axis, space: 22, values: (_, ticks) => ticks.map(amountFormat.format) },
          ],
          series: [
            {},
            {
              fill: colour,
              width: 0,
              points: { show: false },
              paths: uPlot.paths.bars?.({ size: [0.7, 40] }) as uPlot.Series.PathBuilder,
            },
          ],
        })}
      />
    </div>
  );
}

/** Charts columns of a report that is grouped by day. Each currency has its own charts. */
export function History({
  daily: { coverage, rows, totals },
  columns,
}: {
  daily: GetRevenueResponse;
  columns: Column<RevenueRow>[];
}) {
  const first = dayNumber(coverage.fromDay);
  const days = Array.from({ length: dayNumber(coverage.toDay) - first + 1 }, (_, i) => first + i);
  const busiest = totals.toSorted((a, b) => Number(b.rounds) - Number(a.rounds)).slice(0, maxCurrencies);
  return (
    <>
      {busiest.map(({ currency }) => (
        <div key={currency} class="pair">
          {columns.map((column) => (
            <DailyBars
              key={column.name}
              title={`${column.name} by day, ${currency}`}
              rows={rows.filter((row) => row.currency === currency)}
              column={column}
              days={days}
            />
          ))}
        </div>
      ))}
      {totals.length > maxCurrencies && <p class="quiet">To chart another currency, enter it in the filter.</p>}
    </>
  );
}
