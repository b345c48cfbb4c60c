import type { Game, Session } from "@edgereel/client";
import { RoundHistory } from "@edgereel/client/game";
import { useEffect, useLayoutEffect, useMemo, useRef, useState } from "preact/hooks";
import { clock } from "../common/format";
import { State, Table } from "../common/parts";
import { noteOf } from "../round/money";
import { PastRound } from "./past-round";
import type { PlayState, Round } from "./state";
import { localTime, t } from "./texts";
import "./rounds.css";

const numberOf = (round: string) => Number(round.split("-")[1]);

/** Changes if a payment is found to be owed, is refused or is made. The rounds' notes are then read again. */
const paymentsOf = ({ owed }: PlayState) => owed.map(({ round, delivery }) => `${round} ${delivery}`).join();

function useHistory(state: PlayState, game: Game) {
  const history = useMemo(() => new RoundHistory(state.player, game.id), [paymentsOf(state)]);
  const [status, setStatus] = useState<"loading" | "notLoaded" | "olderRounds">("loading");
  const more = async () => {
    setStatus("loading");
    setStatus((await history.more()) ? "notLoaded" : "olderRounds");
  };
  useEffect(() => void more(), [history]);
  return { history, status, more };
}

/** Lists the rounds in the ledger, together with those of this page, which can also be verified. */
export function Rounds({ state, game, session }: { state: PlayState; game: Game; session: Session }) {
  const { history, status, more } = useHistory(state, game);
  const own = state.rounds.filter((round) => round.session === session);
  const listed = new Map<
    string,
    Pick<Round, "timeMS" | "costMinor" | "winMinor" | "jackpot"> & { note?: string; own?: Round }
  >();
  for (const past of [...state.finishedElsewhere.filter((round) => round.game === game.id), ...history.rounds]) {
    listed.set(past.round, {
      timeMS: past.timeMs,
      costMinor: past.costMinor,
      winMinor: past.paidMinor,
      jackpot: past.jackpot,
      note: noteOf(past),
    });
  }
  for (const round of own) listed.set(round.id, { ...listed.get(round.id), ...round, own: round });
  const [asked, setAsked] = useState<Pick<Round, "id" | "verdict">>();
  const verify = (round: Round) => {
    if (state.busy) return;
    setAsked(round);
    void state.verify(round);
  };
  const prove = async (id: string, own?: Round) => {
    if (state.busy) return;
    setAsked({ id });
    setAsked({ id, verdict: await state.saveProof(session, id, own) });
  };
  const named = asked ?? own[0];
  const verdict = useRef<HTMLParagraphElement>(null);
  useLayoutEffect(() => {
    if (asked?.verdict) verdict.current?.scrollIntoView({ block: "nearest" });
  }, [asked?.verdict]);
  const [{ opened, back }, setOpened] = useState<{ opened?: string; back?: string }>({});
  useLayoutEffect(() => document.getElementById(`round-${back}`)?.focus(), [back]);
  if (opened)
    return (
      <PastRound
        key={paymentsOf(state)}
        state={state}
        game={game}
        id={opened}
        onBack={() => setOpened({ back: opened })}
      />
    );
  return (
    <div class="rounds">
      <h2>{t("rounds")}</h2>
      <Table
        label={t("rounds")}
        head={[t("round"), `#${t("cost")}`, `#${t("return")}`, t("details")]}
        empty={history.complete ? t("noRounds") : ""}
        rows={[...listed]
          .sort(([a], [b]) => numberOf(b) - numberOf(a))
          .map(([id, { timeMS, costMinor, winMinor, jackpot, note, own }]) => {
            const number = numberOf(id);
            const details = (
              <>
                {own && (
                  <button
                    type="button"
                    aria-label={t("verifyRound", { number })}
                    aria-disabled={state.busy}
                    onClick={() => verify(own)}
                  >
                    {t("verify")}
                  </button>
                )}
                {!state.launched?.demo && (
                  <button
                    type="button"
                    aria-label={t("proofOfRound", { number })}
                    aria-disabled={state.busy}
                    onClick={() => prove(id, own)}
                  >
                    {t("proof")}
                  </button>
                )}
              </>
            );
            return [
              id,
              <>
                <button
                  type="button"
                  id={`round-${id}`}
                  class="link"
                  aria-label={t("showRound", { number })}
                  onClick={() => setOpened({ opened: id })}
                >
                  {number} ›
                </button>{" "}
                <small>{localTime(timeMS, "short")}</small>
              </>,
              costMinor ? state.money(costMinor) : t("free"),
              <>
                {state.money(winMinor)}
                {jackpot && (
                  <small>
                    {t("jackpotTier", { tier: state.tierName(jackpot) })} {state.money(jackpot.prizeMinor)}
                  </small>
                )}
                {note && <small>{note}</small>}
              </>,
              (own?.open ?? id === session.openRound?.round) ? t("open") : details,
            ];
          })}
      />
      {!history.complete && (
        <p>
          {status === "notLoaded" && `${t(status)} `}
          <button type="button" aria-disabled={status === "loading"} onClick={more}>
            {t(status === "notLoaded" ? "tryAgain" : status)}
          </button>
        </p>
      )}
      {named && (
        <p class="quiet">
          {t("round")} <code>{named.id}</code>
        </p>
      )}
      <p ref={verdict} aria-live="polite" class="verdict">
        {asked?.verdict && <State tone={asked.verdict.tone}>{asked.verdict.text}</State>}
      </p>
      {asked?.verdict?.seed && (
        <p class="quiet">
          {t("seed")} <code>{asked.verdict.seed}</code>
        </p>
      )}
    </div>
  );
}

export function Payments({ state }: { state: PlayState }) {
  if (state.payments.length === 0) return null;
  return (
    <>
      <h2>Payments</h2>
      <Table
        label="Payments"
        head={["UTC", "Kind", "#Amount"]}
        rows={state.payments.map((p) => [String(p.walletSeq), clock(p.timeMs), p.kind, state.money(p.changeMinor)])}
      />
    </>
  );
}
