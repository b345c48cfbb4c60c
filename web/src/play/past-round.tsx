// One round of the player's history.

import type { Applied, Game, NotApplied, RoundRecord } from "@edgereel/client";
import { useEffect, useRef, useState } from "preact/hooks";
import { roundNumberOf } from "../round/money";
import { RoundView } from "../round/view";
import type { PlayState, Round } from "./state";
import { language, t } from "./texts";

type Read = Applied<RoundRecord> | NotApplied;

/** A demo's rounds are not in the ledger, so its record is made of the responses that this page has kept. */
async function readDemo({ player, wallet }: PlayState, game: Game, own: Round): Promise<Read> {
  const { bet, played } = own.steps[0] ?? {};
  const { moduleDigest = "", costMinor = 0n } = played ?? {};
  const rules = await player.rules(moduleDigest, language);
  if (rules.effect !== "applied") return rules;
  const unrecorded = { action: 0, choice: 0, roundCappedMinor: 0n, withoutPlayer: false, tierName: "", shardSeq: 0n };
  const steps = own.steps.map(({ bet, played }) => ({
    ...unrecorded,
    ...bet,
    ...played,
    timeMs: played.position.shardTimeMs,
    incident: Boolean(played.incident),
  }));
  const last = steps.at(-1);
  const paidMinor = last?.roundWinMinor ?? 0n;
  const ending = last && !last.roundOpen ? { timeMs: last.timeMs, paidMinor, resolution: "", delivery: "" } : undefined;
  const outsideLedger = { casinoRound: "", operator: "", shard: 0, firstSeq: 0n, free: false, languageFiles: [] };
  const release = { game: game.id, gameName: game.name, actions: game.actions, rulesJson: rules.value, moduleDigest };
  const round = { round: own.id, timeMs: own.timeMS, mode: "", stakeMinor: 0n, ...bet, costMinor, steps, ending };
  return { effect: "applied", value: { ...wallet, ...outsideLedger, ...release, ...round, language } };
}

interface Props {
  state: PlayState;
  game: Game;
  id: string;
  onBack: () => void;
}

export function PastRound({ state, game, id, onBack }: Props) {
  const [read, setRead] = useState<Read>();
  const title = useRef<HTMLHeadingElement>(null);
  const load = () => {
    const own = state.launched?.demo && state.rounds.find((round) => round.id === id);
    setRead(undefined);
    void (own ? readDemo(state, game, own) : state.player.round(id, language)).then(setRead);
  };
  useEffect(() => {
    title.current?.focus();
    load();
  }, []);
  const mayRetry = read && read.effect !== "applied" && (read.effect !== "not_applied" || read.code === "no_answer");
  return (
    <>
      <h2 ref={title} tabIndex={-1}>
        {t("round")} {roundNumberOf(id)}
      </h2>
      <p>
        <button type="button" onClick={onBack}>
          ‹ {t("rounds")}
        </button>
      </p>
      {read?.effect === "applied" ? (
        <RoundView round={read.value} money={state.money} />
      ) : (
        <p role="status">
          {t(!read ? "loading" : mayRetry ? "notLoaded" : "noReplay")}{" "}
          {mayRetry && (
            <button type="button" onClick={load}>
              {t("tryAgain")}
            </button>
          )}
        </p>
      )}
    </>
  );
}
