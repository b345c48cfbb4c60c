import { clock, count } from "../common/format";
import { Table } from "../common/parts";
import { Plot } from "./plot";

export const chartSpanMS = 120_000;

/** Shows a time series as a chart and as a table. A null value is a missing sample. */
export function Chart({ title, points }: { title: string; points: [timeMS: number, value: number | null][] }) {
  const newest = points.at(-1)?.[1] ?? null;
  return (
    <div>
      <h2>
        {title}: <span class="figure">{newest === null ? "–" : count(newest)}</span>
      </h2>
      <Plot
        label={`${title} in the last two minutes`}
        data={[points.map(([timeMS]) => timeMS), points.map(([, value]) => value)]}
        options={(axis, colour) => ({
          scales: {
            x: { range: (_, oldest) => [Math.min(oldest ?? Infinity, Date.now() - 10_000), Date.now()] },
            y: { range: (_, _least, most) => [0, Math.max(1, most * 1.1)] },
          },
          axes: [{ ...axis, size: 26, space: 90, values: (_, times) => times.map(clock) }, axis],
          series: [{}, { stroke: colour, width: 2, points: { show: true, size: 3 } }],
        })}
      />
      <details>
        <summary>Show as a table</summary>
        <Table
          label={title}
          head={["UTC", `#${title}`]}
          rows={points
            .toReversed()
            .map(([timeMS, value]) => [timeMS, clock(timeMS), value === null ? "–" : count(value)])}
        />
      </details>
    </div>
  );
}
