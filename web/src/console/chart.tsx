import { useEffect, useRef, useState } from "preact/hooks";
import uPlot from "uplot";
import "uplot/dist/uPlot.min.css";
import { clock, count } from "../common/format";
import { Table } from "../common/parts";

const height = 170;
export const chartSpanMS = 120_000;

/** Shows a time series as a chart and as a table. A null value is a missing sample. */
export function Chart({ title, points }: { title: string; points: [timeMS: number, value: number | null][] }) {
  const box = useRef<HTMLDivElement>(null);
  const [plot, setPlot] = useState<uPlot>();
  useEffect(() => {
    const element = box.current as HTMLDivElement;
    const colour = (name: string) => () => getComputedStyle(element).getPropertyValue(name);
    const axis = { stroke: colour("--quiet"), grid: { stroke: colour("--line"), width: 1 }, ticks: { show: false } };
    const made = new uPlot(
      {
        width: element.clientWidth,
        height,
        ms: 1,
        legend: { show: false },
        cursor: { show: false },
        scales: {
          x: { range: (_, oldest) => [Math.min(oldest ?? Infinity, Date.now() - 10_000), Date.now()] },
          y: { range: (_, _least, most) => [0, Math.max(1, most * 1.1)] },
        },
        axes: [{ ...axis, size: 26, space: 90, values: (_, times) => times.map(clock) }, axis],
        series: [{}, { stroke: colour("--blue"), width: 2, points: { show: true, size: 3 } }],
      },
      [[], []],
      element,
    );
    const resized = new ResizeObserver(() => made.setSize({ width: element.clientWidth, height }));
    resized.observe(element);
    const dark = matchMedia("(prefers-color-scheme: dark)");
    dark.onchange = () => made.redraw(false);
    setPlot(made);
    return () => {
      dark.onchange = null;
      resized.disconnect();
      made.destroy();
    };
  }, []);
  useEffect(() => plot?.setData([points.map(([timeMS]) => timeMS), points.map(([, value]) => value)]));
  const newest = points.at(-1)?.[1] ?? null;
  return (
    <div>
      <h2>
        {title}: <span class="figure">{newest === null ? "–" : count(newest)}</span>
      </h2>
      <div ref={box} class="chart" role="img" aria-label={`${title} in the last two minutes. The table follows.`} />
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
