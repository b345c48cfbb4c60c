// Lists a player's past rounds, and shows one in the game's own replay mode. The game gets only a book that this
// wallet has already received.

import type { PlayerRound } from "@edgereel/client";
import { RoundHistory } from "@edgereel/client/game";
import type { LaunchedGame } from "@edgereel/client/page";
import { localTime, t } from "../play/texts";
import { describeReturn, roundNumberOf } from "../round/money";
import { recallBook } from "./books";
import { type Overlay, statusEveryMS } from "./overlay";
import { costOf, fromMode, type Settings } from "./protocol";
import { serveBook } from "./replay";

type Replayable = Required<Pick<PlayerRound, "session" | "firstStep" | "mode" | "stakeMinor">> & PlayerRound;

/** This many leave room for the buttons on a phone. */
const roundsPerDialog = 6;
/** The history entry keeps the chosen round across the reload, even in a frame that is denied storage. */
const stateKey = "edgereel.replay";

export const chosenRound = (): Replayable | undefined => history.state?.[stateKey];

function reloadWith(round: PlayerRound | undefined, overlay: Overlay): Promise<never> {
  history.replaceState({ ...history.state, [stateKey]: round }, "", location.pathname);
  return overlay.reload();
}

function describeAmounts(round: PlayerRound, { session, money }: LaunchedGame): string {
  const cost = `${t("cost")} ${round.grantId ? t("free") : money(round.costMinor)}`;
  if (round.round === session.openRound?.round) return `${cost} · ${t("open")}`;
  return `${cost} · ${t("return")} ${describeReturn(round, money)}`;
}

/** `beforeLeaving` runs if the player chooses a round. */
export async function showHistory(launched: LaunchedGame, overlay: Overlay, beforeLeaving: () => void): Promise<void> {
  const { player, game, session } = launched;
  const past = new RoundHistory(player, game.id);
  for (let from = 0; ;) {
    const failed = from >= past.rounds.length && !past.complete ? await past.more() : undefined;
    if (overlay.asking) return; // the game is waiting for the answer to a dialog that has opened meanwhile
    const rounds = past.rounds.slice(from, from + roundsPerDialog);
    const hasOlder = !past.complete || from + rounds.length < past.rounds.length;
    const rows = rounds.map(
      (round) =>
        `${t("round")} ${roundNumberOf(round.round)} · ${localTime(round.timeMs, "short")}\n${describeAmounts(round, launched)}`,
    );
    const text = t(failed ? "notLoaded" : rounds.length > 0 ? "chooseReplay" : "noRounds");
    const buttons = [t("close"), ...(hasOlder ? [t(failed ? "tryAgain" : "olderRounds")] : [])];
    const chosen = await overlay.choose(t("rounds"), text, rows, buttons);
    const round = rounds[chosen];
    if (chosen === rounds.length) return;
    if (!round) from += rounds.length;
    else if (round.session && round.round !== session.openRound?.round && round.resolution !== "refund") {
      beforeLeaving();
      return reloadWith(round, overlay);
    } else await overlay.choose(t("rounds"), t("noReplay"), [], [t("goBack")]);
  }
}

/** Responds to the calls of a game in its replay mode. It returns what the game's query needs for that mode. */
export async function serveRound(
  address: string,
  round: Replayable,
  launched: LaunchedGame,
  settings: Settings,
  overlay: Overlay,
): Promise<Record<string, string>> {
  const { session, game, wallet } = launched;
  const title = t("replayOf", { number: roundNumberOf(round.round) });
  const leave = () => reloadWith(undefined, overlay);
  const giveUp = () => overlay.ask(title, t("noReplay"), [t("backToGame")]).then(leave);
  overlay.showLink(t("backToGame"), leave);
  setInterval(() => overlay.showStatus([title, describeAmounts(round, launched)], ""), statusEveryMS);

  const book = await recallBook(session, round.round, round.session, round.firstStep).catch(giveUp);
  const costMultiplier = costOf(fromMode(round.mode, settings), settings, game);
  return serveBook(address, { ...round, game: game.id, book, costMultiplier }, wallet, settings, giveUp);
}
