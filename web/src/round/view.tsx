// The one view of a round, for the player's history, round links and the console.

import type { RoundRecord } from "@edgereel/client";
import { choicesOf, modeLabel, parseRules, type Rules } from "@edgereel/client/game";
import type { Amount } from "@edgereel/client/page";
import type { ComponentChildren } from "preact";
import { useMemo, useState } from "preact/hooks";
import { Facts } from "../common/facts";
import { State } from "../common/parts";
import { describeFeature, describePrize, featureNameOf, outcomeOf } from "../play/outcome";
import { language, t } from "../play/texts";
import { readRound } from "../screen/presentation";
import { Meters, ScreenView, WinList } from "../screen/view";
import { describeCost, paymentOf } from "./money";

const stepsPerPage = 24;

interface Props {
  round: RoundRecord;
  money: (minor: Amount) => string;
  /** The default uses the device's time zone. */
  time?: (timeMS: bigint) => string;
  /** What is shown between the facts and the screens. */
  children?: ComponentChildren;
}

const exactTime = (timeMS: bigint) =>
  new Date(Number(timeMS)).toLocaleString(language, { dateStyle: "medium", timeStyle: "long" });

/** Reports whether the node could not name the round's actions, because it had not loaded the game yet. */
export const lacksChoices = ({ steps, actions }: RoundRecord) => steps.length > 1 && actions.length === 0;

export function RoundView({ round, money, time = exactTime, children }: Props) {
  const [count, setCount] = useState(stepsPerPage);
  const rules = useMemo(() => parseRules(round.rulesJson, language), [round.rulesJson]);
  const { ending, steps } = round;
  const failedAtOnce = ending && steps[0]?.incident && !steps[0].roundOpen;
  // A node of v0.8.0 does not say whether the casino has the win.
  const known = ending && (ending.delivery || !round.casinoRound);
  const payment = known && paymentOf(failedAtOnce ? { ...ending, resolution: "refund" } : ending);
  const finishedForPlayer = ending?.resolution && ending.resolution !== "refund";
  return (
    <>
      <Facts
        of={{
          [t("game")]: round.gameName || round.game,
          [t("betTime")]: time(round.timeMs),
          [t("mode")]: modeLabel(rules, round.mode).label,
          [t("stake")]: money(round.stakeMinor),
          [t("cost")]: describeCost(round, money),
          [t("return")]: ending ? money(ending.paidMinor) : t("open"),
          [t("payment")]: payment && <State tone={payment.tone}>{t(payment.text)}</State>,
          [t("endTime")]: ending && steps.length > 1 && time(ending.timeMs),
          [t("round")]: round.round,
          [t("casinoRound")]: round.casinoRound,
        }}
      />
      {finishedForPlayer && <p>{t("finishedWithout")}</p>}
      {lacksChoices(round) && <p>{t("choicesMissing")}</p>}
      {children}
      <div class="screens">
        {steps.slice(0, count).map((_, index) => (
          <Step key={index} round={round} money={money} rules={rules} index={index} />
        ))}
      </div>
      {count < steps.length && (
        <p>
          <button type="button" onClick={() => setCount(count + stepsPerPage)}>
            {t("moreSteps")}
          </button>
        </p>
      )}
    </>
  );
}

/** Returns the button that led to a step, if the player had more than one. */
function choiceOf({ steps, actions }: RoundRecord, index: number, rules: Rules | undefined) {
  const offered = choicesOf({ actions }, { nextActions: steps[index - 1]?.nextActions ?? 0 }, rules);
  const { action, choice, incident } = steps[index] ?? {};
  if (offered.length < 2 || incident) return undefined;
  return offered.find(({ bet }) => "action" in bet && bet.action === action && (bet.choice ?? 0) === choice);
}

/** Draws each screen of a step. */
function Step({ round, money, rules, index }: Props & { rules: Rules | undefined; index: number }) {
  const { game, stakeMinor, costMinor, free } = round;
  const step = round.steps[index];
  const shown = useMemo(() => {
    const soFar = round.steps.slice(0, index + 1).map((earlier) => ({ ...earlier, stakeMinor }));
    return readRound(game, soFar, true);
  }, [round.round, index]);
  if (!step) return null;
  const result = { ...step, incident: step.incident ? "incident" : "", freeRound: step };
  const { text, won } = outcomeOf(result, free ? 0n : costMinor, money, shown.atRisk);
  const { multiplier = 0 } = shown;
  const notes = [
    text,
    shown.counter && featureNameOf(shown, rules),
    describeFeature(shown, rules),
    multiplier > 1 && t("multiplier", { multiplier }),
    describePrize(step.jackpot, money, ({ tier }) => step.tierName || tier),
    step.withoutPlayer && t("playedWithout"),
  ];
  const chosen = !lacksChoices(round) && choiceOf(round, index, rules);
  const count = Math.max(1, shown.screens.length);
  return Array.from({ length: count }, (_, n) => {
    const view = { shown: { ...shown, screens: shown.screens.slice(n, n + 1) }, won, money, names: rules?.symbols };
    return (
      <figure key={n}>
        <ScreenView game={game} bonus={index > 0} {...view} />
        {n === count - 1 && <Meters shown={shown} rules={rules} />}
        <WinList {...view} />
        <figcaption>
          <b>{t("step", { number: count > 1 ? `${index + 1}.${n + 1}` : index + 1 })}</b>{" "}
          {chosen && n === 0 && (
            <div>
              {t("chosen", { choice: chosen.label })} <span class="quiet">{chosen.description}</span>
            </div>
          )}
          {n === count - 1 && <div>{notes.filter(Boolean).join(" · ")}</div>}
        </figcaption>
      </figure>
    );
  });
}
