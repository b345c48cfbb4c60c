import type { Bet, Game, PlayResponse, Session } from "@edgereel/client";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { amount, money } from "../common/format";
import { Connection } from "./connection";
import { outcomeOf } from "./outcome";
import { type Presentation, readPresentation } from "./presentation";
import { Reels } from "./reels";
import type { PlayState } from "./state";
import { symbolsOf } from "./symbols";

/** Autoplay stops after autoRounds rounds, and shows each result for autoPauseMS. */
const autoRounds = 50;
const autoPauseMS = 500;

/** Returns the stakes to offer. At each of them, every mode costs a whole number of minor units. */
function stakesOf(game: Game): bigint[] {
  const multiple = game.stakeMultipleMinor || 100n;
  let least = multiple;
  while (least < 10n || game.modes.some((mode) => (least * BigInt(mode.costX100)) % 100n !== 0n)) least += multiple;
  return [1n, 2n, 5n, 10n, 20n, 50n].map((times) => times * least);
}

export function Slot({ state, game, session }: { state: PlayState; game: Game; session: Session }) {
  const canvas = useRef<HTMLCanvasElement>(null);
  const reels = useRef<Reels | null>(null);
  const clicked = useRef(false);
  const [wager, setWager] = useState({ mode: game.modes[0]?.name ?? "", stakeMinor: stakesOf(game)[0] ?? 0n });
  const [choice, setChoice] = useState(0);
  const [autoLeft, setAutoLeft] = useState(0);
  // The session learns of free spins before the reels stop. The controls use this delayed copy of the round, so that
  // they do not reveal the outcome early.
  const [round, setRound] = useState(session.openRound);
  const [outcome, setOutcome] = useState({
    text: round ? "Continue your open round" : "Press Spin or the space bar",
    won: false,
  });
  const [shown, setShown] = useState<Presentation>();

  const costOf = (bet: typeof wager) =>
    (bet.stakeMinor * BigInt(game.modes.find(({ name }) => name === bet.mode)?.costX100 ?? 100)) / 100n;
  // A canary release may offer an action that the live version does not declare.
  const offered = [...Array(32).keys()]
    .filter((id) => (round?.nextActions ?? 0) & (1 << id))
    .map((id) => game.actions.find((action) => action.id === id) ?? { id, name: `action ${id}`, choices: 0 });
  const choices = Math.max(0, ...offered.map((action) => action.choices));
  const bets: [string, Bet][] = round
    ? offered.map((action) => [action.name, { action: action.id, choice: action.choices ? choice : 0 }])
    : [["Spin", wager]];
  /** The bet for the next step, or undefined if the player has to make a choice. */
  const plain = bets.length === 1 && choices === 0 ? bets[0]?.[1] : undefined;

  const show = async (played: PlayResponse | undefined, costMinor: bigint) => {
    const presentation = played && readPresentation(game.id, played.presentation);
    const next = played ? outcomeOf(played, costMinor, state.wallet) : { text: "Not played", won: false };
    await reels.current?.stop(presentation?.screens ?? [], next.won);
    if (!played) await session.refresh();
    setShown(presentation ?? shown);
    setOutcome(next);
    setChoice(0);
  };
  const step = async (bet: Bet | undefined) => {
    if (state.busy || !bet) return;
    reels.current?.spin();
    setOutcome({ text: "", won: false });
    const played = await state.step(session, bet, costOf(round ?? wager), show);
    setAutoLeft((left) => (played ? Math.max(0, left - Number(!session.openRound)) : 0));
  };

  useLayoutEffect(() => {
    reels.current = canvas.current && new Reels(canvas.current, symbolsOf(game.id));
    return () => reels.current?.close();
  }, []);
  useLayoutEffect(() => {
    if (!state.busy) setRound(session.openRound);
    const press = (event: KeyboardEvent) => {
      if (event.key === "Enter" && event.repeat) event.preventDefault(); // a held key would keep clicking
      if (event.code !== "Space" || (event.target as Element).closest("a, button, select, .table")) return;
      if (event.ctrlKey || event.altKey || event.metaKey || event.shiftKey) return;
      event.preventDefault();
      if (!event.repeat) void step(plain);
    };
    addEventListener("keydown", press);
    return () => removeEventListener("keydown", press);
  });
  // useEffect would clear the timer one frame after Stop is pressed, which could let another spin start.
  useLayoutEffect(() => {
    const timer = autoLeft > 0 && !state.busy ? setTimeout(() => step(plain), autoPauseMS) : 0;
    return () => clearTimeout(timer);
  }, [autoLeft, state.busy, round]);

  /** Ignores the second half of a double click in the lobby, which can land on a button that has just appeared. */
  const dropStrayClick = (event: MouseEvent) => {
    clicked.current ||= event.detail < 2;
    if (!clicked.current) event.stopPropagation();
  };

  const grid = shown?.screens.at(-1)?.grid;
  const fixed = round !== undefined || autoLeft > 0;
  return (
    <section class="stage" aria-label="Game">
      <div class="top">
        <h1>{game.name || game.id}</h1>
        <Connection state={state} />
      </div>
      <canvas
        ref={canvas}
        hidden={shown && !grid}
        role="img"
        aria-label={grid?.map((reel, i) => `Reel ${i + 1}: ${reel.join(", ")}.`).join(" ") ?? "Reels"}
      />
      {shown && !grid && <pre>{shown.text.slice(0, 1000)}</pre>}
      <p role="status" class={outcome.won ? "outcome won" : "outcome"}>
        {outcome.text}
        {/* Preact recreates empty text nodes on each render, which can make a screen reader repeat the result. */}
        {outcome.text && shown?.feature ? <small> · {shown.feature}</small> : null}
      </p>
      <div class="controls" onClickCapture={dropStrayClick}>
        <p class="balance">
          Balance <b class="figure">{money(state.balanceMinor, state.wallet)}</b>
        </p>
        <label>
          Stake
          <select
            disabled={fixed}
            value={String((round ?? wager).stakeMinor)}
            onChange={(e) => setWager({ ...wager, stakeMinor: BigInt(e.currentTarget.value) })}
          >
            {stakesOf(game).map((stake) => (
              <option key={stake} value={String(stake)}>
                {amount(stake, state.wallet)}
              </option>
            ))}
          </select>
        </label>
        <label>
          Mode and cost
          <select
            disabled={fixed}
            value={(round ?? wager).mode}
            onChange={(e) => setWager({ ...wager, mode: e.currentTarget.value })}
          >
            {game.modes.map(({ name }) => (
              <option key={name} value={name}>
                {name}, {amount(costOf({ ...(round ?? wager), mode: name }), state.wallet)}
              </option>
            ))}
          </select>
        </label>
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
        <button type="button" class="auto" onClick={() => setAutoLeft(autoLeft > 0 ? 0 : autoRounds)}>
          {autoLeft > 0 ? `Stop (${autoLeft})` : "Autoplay"}
        </button>
        {bets.map(([name, bet], i) => (
          <button key={i} type="button" class="spin" aria-disabled={state.busy} onClick={() => step(bet)}>
            {name}
          </button>
        ))}
      </div>
      <p role="alert" class="held">
        {state.trouble}
      </p>
    </section>
  );
}
