// The page of a round link. It shows the ledger's record of one round of any game, and has no controls for play.

import { render } from "preact";
import { useState } from "preact/hooks";
import { readRound } from "../screen/presentation";
import { ScreenView, WinList } from "../screen/view";
import {
  describeCost,
  describeLinkFailure,
  describeReturn,
  loadLinkedRound,
  moneyOf,
  roundNumberOf,
} from "./linked-round";
import { describePrize, outcomeOf } from "./outcome";
import type { LinkedRound } from "./read-linked";
import { language, t } from "./texts";

const stepsPerPage = 24;

export async function startLinked(): Promise<void> {
  const loading = loadLinkedRound();
  render(<main class="linked">{t("loading")}</main>, document.body);
  const read = await loading;
  if (read.effect === "applied") {
    document.title = `${t("round")} ${roundNumberOf(read.value.round)}`;
    return render(<Page round={read.value} />, document.body);
  }
  render(
    <main class="linked">
      <p role="alert">{describeLinkFailure(read)}</p>
      {read.effect === "not_applied_retryable" && (
        <button type="button" onClick={() => location.reload()}>
          {t("tryAgain")}
        </button>
      )}
    </main>,
    document.body,
  );
}

function Page({ round }: { round: LinkedRound }) {
  const [count, setCount] = useState(stepsPerPage);
  const facts = [
    [t("game"), round.game],
    [t("betTime"), new Date(Number(round.timeMs)).toLocaleString(language, { dateStyle: "medium", timeStyle: "long" })],
    [t("mode"), round.mode],
    [t("stake"), moneyOf(round)(round.stakeMinor)],
    [t("cost"), describeCost(round)],
    [t("return"), describeReturn(round)],
    [t("round"), round.round],
    [t("casinoRound"), round.casinoRound],
  ].filter(([, value]) => value);
  return (
    <main class="linked">
      <h1>
        {t("round")} {roundNumberOf(round.round)}
      </h1>
      <dl>
        {facts.map(([name, value]) => (
          <div key={name}>
            <dt class="quiet">{name}</dt>
            <dd>{value}</dd>
          </div>
        ))}
      </dl>
      <div class="screens">
        {round.steps.slice(0, count).map((step, index) => (
          <Step key={index} round={round} step={step} number={index + 1} />
        ))}
      </div>
      {count < round.steps.length && (
        <p>
          <button type="button" onClick={() => setCount(count + stepsPerPage)}>
            {t("moreSteps")}
          </button>
        </p>
      )}
    </main>
  );
}

/** Draws each screen of a step. */
function Step({ round, step, number }: { round: LinkedRound; step: LinkedRound["steps"][0]; number: number }) {
  const { game, stakeMinor, costMinor, free } = round;
  const money = moneyOf(round);
  const soFar = round.steps.slice(0, number).map((earlier) => ({ ...earlier, stakeMinor }));
  const shown = readRound(game, soFar, money);
  const result = { ...step, incident: step.incident ? "incident" : "", freeRound: step };
  const { text, won } = outcomeOf(result, free ? 0n : costMinor, money, shown.atRisk);
  const notes = [text, describePrize(step.jackpot, money)].filter(Boolean).join(" · ");
  const count = Math.max(1, shown.screens.length);
  return Array.from({ length: count }, (_, n) => {
    const view = { shown: { ...shown, screens: shown.screens.slice(n, n + 1) }, won, money };
    return (
      <figure key={n}>
        <ScreenView game={game} bonus={number > 1} {...view} />
        <WinList {...view} />
        <figcaption>
          <b>{t("step", { number: count > 1 ? `${number}.${n + 1}` : number })}</b>
          {n === count - 1 && <div>{notes}</div>}
        </figcaption>
      </figure>
    );
  });
}
