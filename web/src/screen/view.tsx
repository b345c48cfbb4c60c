import type { Rules } from "@edgereel/client/game";
import type { ComponentChildren } from "preact";
import { useLayoutEffect, useRef } from "preact/hooks";
import { t } from "../play/texts";
import { colourOf } from "./cabinet";
import { describe } from "./describe";
import { Icon } from "./icon";
import type { Presentation } from "./presentation";
import { Reels, type Style } from "./reels";
import "./screen.css";

interface Props extends Style {
  game: string;
  /** The result of `readPresentation` or `readRound`. Without it, the reels show a sample of the game's symbols. */
  shown: Presentation | undefined;
  /** Whether wins are celebrated. */
  won: boolean;
  /** Receives the reels, for a caller that animates them. */
  reels?: { current: Reels | null };
  /** What is shown on top of the reels. */
  children?: ComponentChildren;
}

/** Draws the final screen of a step, or the raw record if the game has no grid. It needs no session. */
export function ScreenView({ game, shown, won, reels: shared, children, ...style }: Props) {
  const canvas = useRef<HTMLCanvasElement>(null);
  const own = useRef<Reels | null>(null);
  const reels = shared ?? own;
  const screen = shown?.screens.at(-1);
  useLayoutEffect(() => {
    reels.current = canvas.current && new Reels(canvas.current, game, style);
    return () => reels.current?.close();
  }, []);
  useLayoutEffect(() => screen && reels.current?.show(screen, won), [screen]);
  useLayoutEffect(() => reels.current?.setStyle(style), [style.names, style.bonus]);
  return (
    <div class="screen">
      <canvas
        ref={canvas}
        hidden={shown && !screen}
        role="img"
        aria-label={screen ? describe(screen, style) : t("reels")}
      />
      {shown && !screen && <pre>{shown.text.slice(0, 1000)}</pre>}
      {children}
    </div>
  );
}

/** Shows a step's meters. The rules can name one as they name a feature or a symbol. */
export function Meters({ shown, rules }: Pick<Props, "shown"> & { rules: Rules | undefined }) {
  if (!shown?.meters.length) return null;
  return (
    <ul class="meters" aria-label={t("meters")}>
      {shown.meters.map(({ name, value, max }, n) => (
        <li key={n}>
          <bdi>{rules?.features.get(name) ?? rules?.symbols.get(name) ?? name}</bdi>{" "}
          {max > 0 && <meter value={value} max={max} aria-hidden="true" />}
          <b>{max > 0 ? t("meterValue", { value, max }) : value}</b>
        </li>
      ))}
    </ul>
  );
}

/** Lists what each line, way or group of symbols paid in a step. */
export function WinList({ shown, won, money, names }: Pick<Props, "shown" | "won" | "money" | "names">) {
  const items = (shown?.screens ?? []).flatMap(({ wins }, screen) =>
    wins.map(({ symbol, count, line, ways, multiplier, amount, collects }, n) => {
      const name = names?.get(symbol) ?? symbol;
      const parts = [
        collects && t("collected"),
        line && t("line", { number: line }),
        ways && t("ways", { count: ways }),
        count ? `${count} ${name}` : name,
        multiplier > 1 && `×${multiplier}`,
      ];
      return (
        <li key={`${screen}/${n}`} style={{ "--mark": colourOf(n, won) }}>
          <Icon symbol={symbol} name={name} />
          {parts.filter(Boolean).join(" · ")} <b>{amount && money(amount)}</b>
        </li>
      );
    }),
  );
  return (
    <ul class="wins" aria-label={t("wins")} tabIndex={items.length > 0 ? 0 : undefined}>
      {items}
      {shown?.extraPrize && (
        <li>
          {t("extraPrize")} <b>{money(shown.extraPrize)}</b>
        </li>
      )}
      {shown?.limited && <li>{t("limited")}</li>}
    </ul>
  );
}
