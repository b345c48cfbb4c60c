// The dialogs that interrupt play.

import type { FreeRounds, Session } from "@edgereel/client";
import type { Controls, Wager } from "@edgereel/client/game";
import type { Amount } from "@edgereel/client/page";
import type { VNode } from "preact";
import { useRef } from "preact/hooks";
import { describeReturn } from "../round/money";
import { describeOwed, describeRealityCheck } from "./advice";
import { Dialog } from "./dialog";
import { Exit } from "./exit";
import { describePrize } from "./outcome";
import type { PlayState } from "./state";
import { localTime, t } from "./texts";

/** Returns the notice that the player must see before the next step, if there is one. */
export function useNotice(
  state: PlayState,
  session: Session,
  controls: Controls,
  { wager, cost }: { wager: Wager; cost: Amount },
  showHistory: () => void,
): VNode | undefined {
  const { money, lobby } = state;
  /** The grant whose rounds the player has begun, until they have seen its total. */
  const begun = useRef<string | undefined>(undefined);
  const seen = state.current?.seen;
  const lastGrant = session.recentRounds?.[0]?.grantId ?? state.previous?.played.freeRound?.grantId ?? "";
  const totalled = seen?.marks.totalled ?? [];
  begun.current ??= seen?.marks.begun || (totalled.includes(lastGrant) ? "" : lastGrant);
  begun.current ||= session.openRound?.grantId ?? "";
  const notice = (
    title: string,
    texts: string[],
    proceed?: [label: string, action: () => void],
    { other, needsChoice }: { other?: VNode; needsChoice?: boolean } = {},
  ) => {
    const close = () => {
      proceed?.[1]();
      state.onChange();
    };
    const actions = (
      <>
        <Exit lobby={lobby} />
        {!state.ended && (
          <button type="button" onClick={showHistory}>
            {t("history")}
          </button>
        )}
        {other}
      </>
    );
    return (
      <Dialog
        key={title}
        title={title}
        actions={actions}
        close={proceed && [proceed[0], close]}
        needsChoice={needsChoice}
      >
        {texts.filter(Boolean).map((text, i) => (
          <p key={i}>{text}</p>
        ))}
      </Dialog>
    );
  };
  const begin = (grantId: string) => () => {
    seen?.mark(grantId ? { begun: grantId } : { begun: "", totalled: [...totalled.slice(-7), begun.current ?? ""] });
    begun.current = grantId;
  };

  // A dialog covers the line that says this.
  const owed = describeOwed(state.owed, session, money);
  if (state.ended) return notice(t("stopped"), [state.ended, owed]);
  if (state.busy && !state.verifying) return undefined;
  if (lobby.paused) return notice(t("paused"), [t("pausedText")]);
  if (state.finished)
    return notice(
      t("finished"),
      [resultOf(state), describePrize(state.finished.result?.jackpot, money, state.tierName), owed],
      [t("continue"), () => state.dismissFinished()],
    );
  if (session.openRound) return undefined;
  if (controls.freeRoundsPostponed) begun.current = "";
  if (begun.current && begun.current !== wager.grantId) {
    const ended = session.grant(begun.current);
    const total = ended ? t("freeTotal", { win: money(ended.wonMinor) }) : unknownResult(state);
    const next = t("freeThenPaid", { stake: money(cost), balance: money(state.balanceMinor) });
    return notice(t("freeOver"), [total, owed, wager.grantId ? "" : next], [t("continue"), begin("")]);
  }
  const grant = !begun.current && wager.grantId && session.grant(wager.grantId);
  if (grant)
    return notice(
      t("freeTitle", { count: grant.roundsLeft }),
      termsOf(state, grant),
      [t("continue"), begin(grant.grantId)],
      { other: <Postpone state={state} controls={controls} /> },
    );
  if (!session.realityCheck.due) return undefined;
  const text = describeRealityCheck(session.realityCheck, money);
  return notice(t("realityCheck"), [text], [t("keepPlaying"), () => session.realityCheck.acknowledge()], {
    needsChoice: true,
  });
}

/** Switches between the player's free rounds and paid ones. */
export function Postpone({ state, controls }: { state: PlayState; controls: Controls }) {
  const toggle = () => {
    if (state.busy) return;
    controls.stopAutoplay();
    const grants = controls.freeRoundsPostponed ? [] : (state.current?.session.freeRounds ?? []);
    state.current?.seen.mark({ begun: "", postponed: grants.map(({ grantId }) => grantId) });
    state.onChange();
  };
  return (
    <button type="button" aria-disabled={state.busy} onClick={toggle}>
      {t(controls.freeRoundsPostponed ? "playNow" : "playLater")}
    </button>
  );
}

function termsOf({ money }: PlayState, { stakeMinor, maxWinMinor, expiresAtMs }: FreeRounds): string[] {
  return [
    t("freeStake", { stake: money(stakeMinor) }),
    maxWinMinor ? t("freeMaxWin", { win: money(maxWinMinor) }) : t("freeNoMaxWin"),
    t("freeExpiry", { time: localTime(expiresAtMs, "long") }),
  ];
}

const unknownResult = ({ wallet }: PlayState) => t(wallet.seamless ? "seeHistory" : "finishedUnknown");

function resultOf(state: PlayState): string {
  const { money, finished, current, wallet } = state;
  const round = finished?.result;
  if (!round) return unknownResult(state);
  // The other texts say that the money is in the balance, which needs the casino's word.
  const acknowledged = round.delivery === "acknowledged" || round.delivery === "ended";
  if (wallet.seamless && !acknowledged) {
    const delivery = round.delivery === "settled" ? round.delivery : state.unpaid(round.round);
    return t("lastRound", { result: describeReturn({ ...round, delivery }, money) });
  }
  const win = money(round.paidMinor);
  if (round.resolution === "refund") return t("finishedRefund", { win });
  if (round.resolution) return t("finishedForYou", { win });
  return t(current?.seen.marks.missed === round.round ? "finishedElsewhere" : "finishedPaid", { win });
}
