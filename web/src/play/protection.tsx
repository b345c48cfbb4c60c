// The figures that protect a player.

import type { Session } from "@edgereel/client";
import { useEffect, useState } from "preact/hooks";
import { Table } from "../common/parts";
import { minutes } from "./advice";
import type { PlayState } from "./state";
import { isTextKey, t } from "./texts";

interface Props {
  state: PlayState;
  session: Session;
}

/** Renders the calling component again every second. */
export function useSeconds(): void {
  const [, redraw] = useState({});
  useEffect(() => {
    const timer = setInterval(() => redraw({}), 1000);
    return () => clearInterval(timer);
  }, []);
}

/** Shows the figures that the jurisdiction wants on the screen at all times. */
export function Position({ state, session, netMinor }: Props & { netMinor: bigint }) {
  const { showNetPosition, showElapsedTime } = session.rules?.presentation ?? {};
  const seconds = Math.floor(session.realityCheck.elapsedMS / 1000);
  const time = [seconds / 3600, (seconds / 60) % 60, seconds % 60].map((n) => String(Math.floor(n)).padStart(2, "0"));
  return (
    <>
      {showNetPosition && <span>{t("netPosition", { amount: state.money(netMinor) })}</span>}
      {showElapsedTime && <span>{t("elapsed", { time: time.join(":") })}</span>}
    </>
  );
}

export function Limits({ state, session }: Props) {
  return (
    <>
      <h2>{t("limits")}</h2>
      <Table
        label={t("limits")}
        head={[t("kind"), `#${t("limit")}`, `#${t("used")}`]}
        empty={t("noLimits")}
        rows={session.limits.flatMap(({ kind, value, used }): [string, ...string[]][] => {
          if (!isTextKey(kind) || !value) return [];
          const format = kind === "session_time" || kind === "reality_check_interval" ? minutes : state.money;
          const accrues = kind === "session_time" || kind.endsWith("_loss");
          return [[kind, t(kind), format(value), accrues ? format(used > 0n ? used : 0n) : ""]];
        })}
      />
    </>
  );
}
