// What the adapter tells and asks the player, in the texts of the brand's language files.

import type { Failure, PlayResponse } from "@edgereel/client";
import { type Amount, type LaunchedGame, roundWinOf } from "@edgereel/client/page";
import { tierNameOf } from "../common/tiers";
import { describeLossLimit, describeRealityCheck } from "../play/advice";
import { describeFailure, localTime, t } from "../play/texts";
import { rejection } from "./protocol";

/** Shows a modal dialog, and returns the index of the button that the player chose. */
export type Ask = (title: string, text: string, buttons: string[], link?: "exit" | "cashier") => Promise<number>;

/** What the adapter shows on top of the game. */
export interface Screen {
  ask: Ask;
  /** Loads the page again, because a game reads its bet levels and its active round only once. */
  reload(): Promise<never>;
}

/** The dialogs that hold one of the game's calls. Those before a bet throw if the player chooses to stop. */
export class Dialogs {
  readonly #launched: LaunchedGame;
  readonly #ask: Ask;

  constructor(launched: LaunchedGame, ask: Ask) {
    this.#launched = launched;
    this.#ask = ask;
  }

  /** `cost` is undefined for a free round. */
  confirmBet(cost: Amount | undefined): Promise<void> {
    const price = cost === undefined ? "" : t("roundCost", { cost: this.#launched.money(cost) });
    return this.#askToContinue(t("confirmBet"), join(t("noAutoplay"), price), [t("placeBet"), t("stopPlaying")]);
  }

  paused(): Promise<void> {
    return this.#askToContinue(t("paused"), t("pausedBet"), [t("placeBet"), t("stopPlaying")]);
  }

  realityCheck(): Promise<void> {
    const { session, money, lobbyURL } = this.#launched;
    const text = describeRealityCheck(session.realityCheck, money);
    return this.#askToContinue(t("realityCheck"), text, [t("keepPlaying"), ...(lobbyURL ? [] : [t("stopPlaying")])]);
  }

  /** Reports whether the player wants to play the free rounds now. */
  async offerFreeRounds(bet: { grantId: string; stakeMinor: bigint }, count: number): Promise<boolean> {
    const { session, money } = this.#launched;
    const { maxWinMinor, expiresAtMs = 0n } = session.grant(bet.grantId) ?? {};
    const text = join(
      t("freeStake", { stake: money(bet.stakeMinor) }),
      maxWinMinor ? t("freeMaxWin", { win: money(maxWinMinor) }) : "",
      t("freeExpiry", { time: localTime(expiresAtMs, "long") }),
    );
    return (await this.#ask(t("freeTitle", { count }), text, [t("playNow"), t("playLater")])) === 0;
  }

  freeRoundsOver(grantId: string, balance: Amount): Promise<void> {
    const { session, money } = this.#launched;
    const ended = session.grant(grantId);
    const text = join(
      session.last?.freeRound?.roundCappedMinor ? t("freeCapped") : "",
      ended ? t("freeTotal", { win: money(ended.wonMinor) }) : "",
      t("balanceNow", { balance: money(balance) }),
    );
    return this.#tell(t("freeOver"), text);
  }

  /** A game knows only its book's payout, so the adapter explains the rest of the balance. */
  prize(jackpot: NonNullable<PlayResponse["jackpot"]>): Promise<void> {
    const { session, money } = this.#launched;
    const tier = tierNameOf(jackpot, [session.rules?.jackpot]);
    return this.#tell(t("jackpotTier", { tier }), t("prizeOnTop", { tier, prize: money(jackpot.prizeMinor) }));
  }

  finishedUnshown(paid: PlayResponse): Promise<void> {
    return this.#tell(t("finished"), t("finishedUnshown", { win: this.#launched.money(roundWinOf(paid)) }));
  }

  unfinishedElsewhere(): Promise<void> {
    return this.#tell(t("unfinished"), t("unfinishedElsewhere"));
  }

  async #tell(title: string, text: string): Promise<void> {
    await this.#ask(title, text, [t("continue")]);
  }

  async #askToContinue(title: string, text: string, buttons: string[]): Promise<void> {
    if ((await this.#ask(title, text, buttons)) !== 0) throw rejection("player_stopped", t("playerStopped"));
  }
}

/** Explains why a call failed. `cost` is that of the player's last bet. */
export function reasonOf(failure: Failure, launched: LaunchedGame, cost: Amount): string {
  if (failure.code === "player_stopped") return failure.message;
  const overLossLimit = failure.code === "loss_limit" && failure.effect !== "unknown";
  return overLossLimit ? describeLossLimit(failure, launched, cost, launched.money) : describeFailure(failure);
}

const join = (...sentences: string[]) => sentences.filter(Boolean).join(" ");
