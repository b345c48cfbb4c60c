import type { Game, PlayResponse, Session } from "@edgereel/client";
import { type Amount, amountOf, exactCostOf } from "@edgereel/client/page";
import { useEffect, useRef, useState } from "preact/hooks";
import { type Presentation, readRound } from "../screen/presentation";
import type { Reels } from "../screen/reels";
import { outcomeOf } from "./outcome";
import type { PlayState } from "./state";
import { t } from "./texts";

interface Display {
  /** The steps of the round on the screen, oldest first. */
  steps: PlayResponse[];
  shown?: Presentation | undefined;
  text: string;
  won: boolean;
}

/** Keeps the reels and the outcome line in step with the session, including after a reload. */
export function useDisplay(state: PlayState, game: Game, session: Session) {
  const reels = useRef<Reels | null>(null);
  const displayOf = (steps: PlayResponse[], played: PlayResponse, costMinor: Amount): Display => ({
    steps,
    shown: readRound(game.id, steps, isWhole(steps) ? state.money : undefined),
    ...outcomeOf(played, costMinor, state.money),
  });
  const resumed = (): Display | undefined => {
    const { openRound, last } = session;
    if (!openRound) return undefined;
    if (last) return displayOf([last], last, openRound.grantId ? 0n : exactCostOf(game, openRound));
    const win = amountOf(openRound.winSoFarMinor, openRound.winSoFarFraction);
    return { steps: [], won: false, text: t("resume", { win: state.money(win) }) };
  };
  const [display, setDisplay] = useState<Display>(() => resumed() ?? { steps: [], won: false, text: t("prompt") });

  // Another window may have advanced the open round.
  useEffect(() => {
    if (!state.busy && session.last !== display.steps.at(-1)) setDisplay((current) => resumed() ?? current);
  }, [state.busy, session.last]);

  useEffect(() => {
    if (state.finished && !state.busy) setDisplay(resumed() ?? { steps: [], won: false, text: t("prompt") });
  }, [state.finished, state.busy]);

  // Fetch the earlier steps of a resumed round one by one, if its screen needs them.
  useEffect(() => {
    const [oldest] = display.steps;
    if (!oldest || !display.shown?.holds || isWhole(display.steps) || state.busy) return;
    const abort = new AbortController();
    void session.lookUp(oldest.step - 1n, abort).then((read) => {
      if (abort.signal.aborted || state.busy || read.effect !== "applied" || read.value.round !== oldest.round) return;
      const steps = [read.value, ...display.steps];
      setDisplay({ ...display, steps, shown: isWhole(steps) ? readRound(game.id, steps, state.money) : display.shown });
    });
    return () => abort.abort();
  }, [display, state.busy]);

  return {
    ...display,
    reels,
    spin() {
      reels.current?.spin();
      setDisplay({ ...display, text: "", won: false });
    },
    async stop(played: PlayResponse | undefined, costMinor: Amount) {
      const earlier = display.steps.filter(({ round }) => round === played?.round);
      const unchanged = session.openRound ? display : { ...display, text: "", won: false };
      const next = played ? displayOf([...earlier, played], played, costMinor) : unchanged;
      await reels.current?.stop((played && next.shown?.screens) ?? [], next.won);
      setDisplay(next);
    },
  };
}

/** Reports whether the steps begin with the round's first one, which is the one that has a stake. */
function isWhole([oldest]: PlayResponse[]): boolean {
  return Boolean(oldest?.costMinor || oldest?.freeRound?.stakeMinor);
}
