import type { Game, PlayResponse, Session } from "@edgereel/client";
import { type Amount, amountOf, exactCostOf, roundWinOf } from "@edgereel/client/page";
import { useEffect, useRef, useState } from "preact/hooks";
import { type Presentation, readRound } from "../screen/presentation";
import type { Reels } from "../screen/reels";
import { outcomeOf } from "./outcome";
import type { PlayState } from "./state";
import { t } from "./texts";

/** How long a prize stays on the screen at least, so that a quick tap cannot skip it. */
const prizeMS = 2000;

interface Display {
  /** The steps of the round on the screen, oldest first. */
  steps: PlayResponse[];
  shown?: Presentation | undefined;
  text: string;
  won: boolean;
  /** Whether the round on the screen has more than one step. */
  bonus?: boolean;
  /** The session of the steps, if it may be an earlier one. */
  sessionID?: string | undefined;
}

/** Keeps the reels and the outcome line in step with the session, including after a reload. */
export function useDisplay(state: PlayState, game: Game, session: Session) {
  const reels = useRef<Reels | null>(null);
  const displayOf = (steps: PlayResponse[], played: PlayResponse, costMinor: Amount): Display => {
    const shown = readRound(game.id, steps, isWhole(steps));
    const bonus = played.roundOpen || !isWhole([played]);
    return { steps, shown, bonus, ...outcomeOf(played, costMinor, state.money, shown.atRisk) };
  };
  const resumed = (): Display | undefined => {
    const { openRound, last } = session;
    if (!openRound) return undefined;
    if (last) return displayOf([last], last, openRound.grantId ? 0n : exactCostOf(game, openRound));
    const win = amountOf(openRound.winSoFarMinor, openRound.winSoFarFraction);
    return { steps: [], won: false, bonus: true, text: t("resume", { win: state.money(win) }) };
  };
  const idle = (): Display => {
    const prompt = matchMedia("(pointer: coarse)").matches ? "promptTouch" : "prompt";
    if (!state.previous) return { steps: [], won: false, text: t(prompt) };
    const { played, costMinor, sessionID } = state.previous;
    const last = displayOf([played], played, costMinor ?? 0n);
    const result = last.won && costMinor === undefined ? state.money(roundWinOf(played)) : last.text;
    // The round may be weeks old, so it is not celebrated.
    return { ...last, sessionID, won: false, text: t("lastRound", { result }) };
  };
  const [display, setDisplay] = useState(() => resumed() ?? idle());

  // Another window may have advanced the open round.
  useEffect(() => {
    if (!state.busy && session.last !== display.steps.at(-1)) setDisplay((current) => resumed() ?? current);
  }, [state.busy, session.last]);

  useEffect(() => {
    const changed = state.previous ? state.previous.played !== display.steps.at(-1) : state.finished;
    if (changed && !state.busy) setDisplay(resumed() ?? idle());
  }, [state.finished, state.previous, state.busy]);

  // Fetch the earlier steps of a resumed round one by one, if its screen needs them.
  useEffect(() => {
    const [oldest] = display.steps;
    const needed = display.shown?.vault || (display.shown?.atRisk && display.shown.screens.length === 0);
    if (!oldest || !needed || isWhole(display.steps) || state.busy) return;
    const abort = new AbortController();
    void session.lookUp(oldest.step - 1n, { session: display.sessionID, signal: abort.signal }).then((read) => {
      if (abort.signal.aborted || state.busy || read.effect !== "applied" || read.value.round !== oldest.round) return;
      const steps = [read.value, ...display.steps];
      setDisplay({ ...display, steps, shown: isWhole(steps) ? readRound(game.id, steps, true) : display.shown });
    });
    return () => abort.abort();
  }, [display, state.busy]);

  return {
    ...display,
    reels,
    spin() {
      const bonus = Boolean(session.openRound);
      reels.current?.spin(bonus);
      setDisplay({ ...display, text: "", won: false, bonus });
    },
    async stop(played: PlayResponse | undefined, costMinor: Amount) {
      const earlier = display.steps.filter(({ round }) => round === played?.round);
      const unchanged = session.openRound ? display : { ...display, text: "", won: false, bonus: false };
      const next = played ? displayOf([...earlier, played], played, costMinor) : unchanged;
      await reels.current?.stop((played && next.shown?.screens) ?? [], next.won);
      setDisplay(next);
      if (played?.jackpot && played.costMinor) await new Promise((seen) => setTimeout(seen, prizeMS));
    },
  };
}

/** Reports whether the steps begin with the round's first one, which is the one that has a stake. */
function isWhole([oldest]: PlayResponse[]): boolean {
  return Boolean(oldest?.costMinor || oldest?.freeRound?.stakeMinor);
}
