import type { Amount } from "@edgereel/client/page";
import { useState } from "preact/hooks";
import { clock, money } from "../common/format";
import { describePrize, outcomeOf } from "../play/outcome";
import { readRound } from "../screen/presentation";
import { ScreenView, WinList } from "../screen/view";
import type { GetRoundResponse, StatementLine } from "./schema";

const stepsPerPage = 24;

/** Draws each screen of a round. The ledger's `lines`, if any, add what the reports lack: capped wins and who played. */
export function Screens({ report: { round, steps }, lines }: { report: GetRoundResponse; lines: StatementLine[] }) {
  const [first, setFirst] = useState(0);
  const end = first + stepsPerPage;
  const format = (minor: Amount) => money(minor, round);
  const lineAt = new Map(lines.map((line) => [line.shardSeq, line]));
  // The player saw the first step and its jackpot's decision as one result.
  const decision = steps.find(({ kind }) => kind === "pay_jackpot");
  const jackpot = decision?.jackpot && { ...decision.jackpot, prizeMinor: BigInt(decision.jackpot.prizeMinor) };
  const played = steps
    .filter(({ kind }) => kind === "play")
    .map((step, i) => (i === 0 && decision ? { ...decision, output: step.output, unitStake: step.unitStake } : step))
    .map((step, i, all) => {
      const line = lineAt.get(step.seq);
      const growthMinor = BigInt(step.roundWinMinor) - BigInt(all[i - 1]?.roundWinMinor ?? 0);
      return {
        step,
        line,
        jackpot,
        winMinor: line && step.kind === "play" ? BigInt(line.winMinor) : growthMinor,
        stakeMinor: BigInt(round.betMinor),
        unitStake: BigInt(step.unitStake ?? 0),
        roundWinFraction: BigInt(step.roundWinFraction ?? 0),
        carriedMinor: BigInt(step.carriedMinor ?? 0),
        presentation: Uint8Array.from(atob(step.output), (c) => c.charCodeAt(0)),
      };
    });
  const figures = played.slice(first, end).flatMap(({ step, line, roundWinFraction, carriedMinor }, i) => {
    const number = first + i + 1;
    const shown = readRound(round.game, played.slice(0, number), format);
    const result = {
      incident: "",
      roundWinMinor: BigInt(step.roundWinMinor),
      roundWinFraction,
      carriedMinor,
      roundOpen: round.status === "open" || step.seq !== steps.at(-1)?.seq,
      freeRound: { roundCappedMinor: BigInt(line?.cappedMinor ?? 0) },
    };
    const { text, won } = outcomeOf(result, BigInt(round.costMinor), format, shown.atRisk);
    const notes = [text, shown.feature, describePrize(jackpot, format), line?.person && "played without the player"]
      .filter(Boolean)
      .join(" · ");
    const count = Math.max(1, shown.screens.length);
    const view = (n: number) => ({ shown: { ...shown, screens: shown.screens.slice(n, n + 1) }, won, money: format });
    return Array.from({ length: count }, (_, n) => (
      <figure key={`${step.seq}/${n}`}>
        {step.output ? (
          <ScreenView game={round.game} bonus={number > 1} {...view(n)} />
        ) : (
          <p class="held">The node has no game output for this step.</p>
        )}
        <WinList {...view(n)} />
        <figcaption>
          <b>
            Step {number}
            {count > 1 && `, screen ${n + 1} of ${count}`}
          </b>{" "}
          <span class="quiet">{clock(step.timeMs)} UTC</span>
          {n === count - 1 && <div>{notes}</div>}
        </figcaption>
      </figure>
    ));
  });
  return (
    <>
      <h2>Screens</h2>
      <div class="screens">{figures}</div>
      {played.length > stepsPerPage && (
        <p class="row">
          <button type="button" disabled={first === 0} onClick={() => setFirst(first - stepsPerPage)}>
            Earlier steps
          </button>
          <button type="button" disabled={end >= played.length} onClick={() => setFirst(end)}>
            Later steps
          </button>
        </p>
      )}
    </>
  );
}
