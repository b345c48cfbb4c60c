import { useEffect, useRef, useState } from "preact/hooks";
import uPlot from "uplot";
import "uplot/dist/uPlot.min.css";

const height = 170;

interface Props {
  label: string;
  data: uPlot.AlignedData;
  /** It is called once, with the style of an axis and the colour of a series. */
  options: (axis: uPlot.Axis, colour: () => string) => Omit<uPlot.Options, "width" | "height">;
}

/** A plot that follows the page's width and colour scheme. */
export function Plot({ label, data, options }: Props) {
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
        ...options(axis, colour("--blue")),
      },
      [[], []],
      element,
    );
    const resized = new ResizeObserver(() => made.setSize({ width: element.clientWidth, height }));
    resized.observe(element);
    const dark = matchMedia("(prefers-color-scheme: dark)");
    dark.onchange = () => made.redraw();
    setPlot(made);
    return () => {
      dark.onchange = null;
      resized.disconnect();
      made.destroy();
    };
  }, []);
  useEffect(() => plot?.setData(data));
  return <div ref={box} class="chart" role="img" aria-label={`${label}. The table follows.`} />;
}
