// A round that takes several steps: its banner, and playing it on without taps.

import type { Rules } from "@edgereel/client/game";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { ifAllowed } from "../../../sdk/client/typescript/src/memory";
import type { Presentation } from "../screen/presentation";
import { featureNameOf } from "./outcome";
import type { PlayState } from "./state";
import { t } from "./texts";

const preference = "edgereel.bonusPlaysOn";

/**
 * Calls `next`, if there is one, after `pauseMS`. After a reload or a failed step, it waits for the player. The device
 * remembers a pause, for players who prefer to tap.
 */
export function useBonus(next: (() => void) | undefined, pauseMS: number) {
  const [wanted, setWanted] = useState(() => ifAllowed(() => localStorage.getItem(preference)) !== "false");
  const [started, setStarted] = useState(false);
  const latest = useRef(next);
  latest.current = next;
  const running = wanted && started;
  const due = running && next !== undefined && !document.hidden;
  useLayoutEffect(() => {
    const timer = due ? setTimeout(() => latest.current?.(), pauseMS) : 0;
    return () => clearTimeout(timer);
  }, [due]);
  const toggle = () => {
    setWanted(!running);
    setStarted(true);
    ifAllowed(() => localStorage.setItem(preference, String(!running)));
  };
  return { running, setStarted, toggle };
}

interface BannerProps {
  shown: Presentation | undefined;
  rules: Rules | undefined;
  open: boolean;
  mayGamble: boolean;
  money: PlayState["money"];
}

export function Banner({ shown, rules, open, mayGamble, money }: BannerProps) {
  const { counter, atRisk, spinsAtRisk, multiplier = 0 } = shown ?? {};
  const content = (): [title: string, figure?: string | number] => {
    if (!open) return [t("roundOver")];
    if (atRisk) return [t("riskTitle"), money(atRisk)];
    if (spinsAtRisk && mayGamble) return [t("riskTitle"), t("spinRange", { range: spinsAtRisk })];
    if (counter) return [t(counter.of === "freeSpinsLeft" ? "freeSpins" : "respins"), counter.left];
    return [t("bonus")];
  };
  const [title, figure] = content();
  // Without a counter, the outcome line has the name.
  const name = open && shown?.counter ? featureNameOf(shown, rules) : "";
  return (
    <p class="banner">
      {name && name.toLowerCase() !== title.toLowerCase() && (
        <span>
          <bdi>{name}</bdi> ·{" "}
        </span>
      )}
      {title} {figure && <b>{figure}</b>} {multiplier > 1 && <span>{t("multiplier", { multiplier })}</span>}
    </p>
  );
}
