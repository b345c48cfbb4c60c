import type { Bet, Game, Session } from "@edgereel/client";
import { actionsOf, exactCostOf, freeBet, stakesOf } from "@edgereel/client/page";
import type { ComponentChildren } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { plural } from "../common/format";
import { ScreenView } from "../screen/view";
import { Trouble } from "./connection";
import { Dialog } from "./dialog";
import { useDisplay } from "./display";
import { Position, RealityCheck, useSeconds } from "./protection";
import type { PlayState } from "./state";
import { allowedWager, WagerFields } from "./wager";

/** Autoplay stops after autoRounds rounds, and shows each result for autoPauseMS. */
const autoRounds = 50;
const autoPauseMS = 500;

interface Props {
  state: PlayState;
  game: Game;
  session: Session;
  /** The content of the bar above the reels. */
  children: ComponentChildren;
  /** Whether a dialog of the caller hides the game. */
  covered?: boolean;
}

/** The session knows a step's outcome before the reels stop. This delayed copy does not reveal it early. */
function useSettled({ state, game, session }: Props) {
  const current = {
    round: session.openRound,
    free: freeBet(game, session),
    freeLeft: session.freeRounds.reduce((sum, grant) => sum + grant.roundsLeft, 0),
    netMinor: session.realityCheck.netMinor,
  };
  const settled = useRef(current);
  if (!state.busy) settled.current = current;
  return settled.current;
}

function useSpaceBar(onPress: () => void): void {
  useLayoutEffect(() => {
    const press = (event: KeyboardEvent) => {
      if (event.key === "Enter" && event.repeat) event.preventDefault(); // a held key would keep clicking
      if (event.code !== "Space" || (event.target as Element).closest("a, button, select, dialog, .table")) return;
      if (event.ctrlKey || event.altKey || event.metaKey || event.shiftKey) return;
      event.preventDefault();
      if (!event.repeat) onPress();
    };
    addEventListener("keydown", press);
    return () => removeEventListener("keydown", press);
  });
}

export function Slot(props: Props) {
  const { state, game, session, children, covered } = props;
  const { rules } = session;
  const { round, free, freeLeft, netMinor } = useSettled(props);
  const display = useDisplay(state, game, session);
  const clicked = useRef(false);
  const [selected, select] = useState({ mode: "", stakeMinor: stakesOf(game, rules).defaultMinor });
  const [choice, setChoice] = useState(0);
  const [autoLeft, setAutoLeft] = useState(0);
  // The player confirms the change from free rounds to their own money.
  const [wasFree, setWasFree] = useState(false);
  useSeconds();
  state.session = session;

  const wager = round ?? free ?? allowedWager(game, rules, selected);
  const offered = actionsOf(game, round);
  const choices = Math.max(0, ...offered.map((action) => action.choices));
  const bets: [string, Bet][] = round
    ? offered.map((action) => [action.name, { action: action.id, choice: action.choices ? choice : 0 }])
    : [[free ? "Free round" : "Spin", wager]];
  /** The bet for the next step, or undefined if the player has to make a choice. */
  const plain = bets.length === 1 && choices === 0 ? bets[0]?.[1] : undefined;

  const betweenRounds = !state.busy && !round && !state.ended;
  const freeEnded = betweenRounds && wasFree && !free;
  const checkDue = betweenRounds && !freeEnded && session.realityCheck.due;
  const paused = Boolean(covered || state.ended || freeEnded || checkDue);
  const noAutoplay = rules?.presentation?.noAutoplay;

  const step = async (bet: Bet | undefined) => {
    if (state.busy || paused || !bet) return;
    display.spin();
    const played = await state.step(session, bet, wager.grantId ? 0n : exactCostOf(game, wager), display.stop);
    setChoice(0);
    setAutoLeft((left) => (played ? Math.max(0, left - Number(!session.openRound)) : 0));
  };
  useSpaceBar(() => step(plain));
  useLayoutEffect(() => {
    if (wager.grantId) setWasFree(true);
    if (paused || noAutoplay) setAutoLeft(0);
  });
  // useEffect would clear the timer one frame after Stop is pressed, which could let another spin start.
  useLayoutEffect(() => {
    const timer = autoLeft > 0 && !state.busy ? setTimeout(() => step(plain), autoPauseMS) : 0;
    return () => clearTimeout(timer);
  }, [autoLeft, state.busy, round, free?.grantId]);

  /** Ignores the second half of a double click in the lobby, which can land on a button that has just appeared. */
  const dropStrayClick = (event: MouseEvent) => {
    clicked.current ||= event.detail < 2;
    if (!clicked.current) event.stopPropagation();
  };

  return (
    <section class="stage" aria-label="Game">
      <div class="top">{children}</div>
      <ScreenView game={game.id} shown={display.shown} won={display.won} reels={display.reels} />
      <p role="status" class={display.won ? "outcome won" : "outcome"}>
        {display.text}
        {/* Preact recreates empty text nodes on each render, which can make a screen reader repeat the result. */}
        {display.text && display.shown?.feature ? <small> · {display.shown.feature}</small> : null}
      </p>
      <p class="facts">
        {state.launched?.demo && <span class="badge">Demo: play money</span>}
        {free && <span class="badge">{plural(freeLeft, "free round")} left</span>}
        <Position state={state} session={session} netMinor={netMinor} />
      </p>
      <div class="controls" onClickCapture={dropStrayClick}>
        <p class="balance">
          Balance <b class="figure">{state.money(state.balanceMinor)}</b>
        </p>
        <WagerFields
          game={game}
          rules={rules}
          wager={wager}
          fixed={Boolean(round || free || autoLeft)}
          money={state.money}
          onChange={select}
        />
        {choices > 0 && (
          <label>
            Choice
            <select value={choice} onChange={(e) => setChoice(Number(e.currentTarget.value))}>
              {[...Array(choices).keys()].map((n) => (
                <option key={n} value={n}>
                  {n + 1}
                </option>
              ))}
            </select>
          </label>
        )}
        <div class="actions">
          {!noAutoplay && (
            <button type="button" class="auto" onClick={() => setAutoLeft(autoLeft > 0 ? 0 : autoRounds)}>
              {autoLeft > 0 ? `Stop (${autoLeft})` : "Autoplay"}
            </button>
          )}
          {bets.map(([name, bet], i) => (
            <button key={i} type="button" class="spin" aria-disabled={state.busy} onClick={() => step(bet)}>
              {name}
            </button>
          ))}
        </div>
      </div>
      <Trouble state={state} />
      {checkDue && <RealityCheck state={state} session={session} />}
      {freeEnded && (
        <Dialog
          title="Your free rounds are over"
          lobbyURL={state.launched?.lobbyURL}
          close={["Continue", () => setWasFree(false)]}
        >
          {display.text && <p>Last round: {display.text}.</p>}
          <p>From now on, each spin is paid from your balance of {state.money(state.balanceMinor)}.</p>
        </Dialog>
      )}
      {state.ended && (
        <Dialog title="The game has stopped" lobbyURL={state.launched?.lobbyURL}>
          <p>{state.ended}</p>
        </Dialog>
      )}
    </section>
  );
}
