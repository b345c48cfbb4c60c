import { t } from "../play/texts";
import { bandsOf } from "./bands";
import type { Screen } from "./presentation";
import type { Style } from "./reels";
import type { Cell } from "./wins";

/** Describes a screen for screen readers. */
export function describe(screen: Screen, { money, names }: Pick<Style, "money" | "names">): string {
  const { grid, values, multipliers, held, ways, topReel } = screen;
  const describeCell = ([reel, row]: Cell) => {
    const [symbol, key] = [grid[reel]?.[row] ?? "", `${reel},${row}`];
    const value = values?.get(key);
    const text = [names?.get(symbol) ?? symbol, value && money(value), multipliers?.get(key)].filter(Boolean).join(" ");
    return held?.has(key) ? t("heldSymbol", { symbol: text }) : text;
  };
  const reels = bandsOf(screen).map(({ cells }, n) =>
    topReel && n === grid.length
      ? `${t("topReel", { first: topReel[0] + 1, last: topReel[1] + 1 })}: ${cells.map(describeCell).reverse().join(", ")}.`
      : `${t("reel")} ${n + 1}: ${cells.map(describeCell).join(", ")}.`,
  );
  return [...reels, ...(ways ? [`${t("ways", { count: ways })}.`] : [])].join(" ");
}
