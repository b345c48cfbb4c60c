import type { Bet, Game, PlayResponse, Session } from "@edgereel/client";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { amount, money } from "../common/format";
import { Connection } from "./connection";
import { outcomeOf } from "./outcome";
import { type Presentation, readPresentation } from "./presentation";
import { Reels } from "./reels";
import type { Seat } from "./seat";
import { symbolsOf } from "./symbols";

/** Autoplay stops by itself after so many rounds, and leaves each result on the screen for a moment. */
const autoRounds = 50;
const autoPauseMS = 500;

/** Stakes at which every mode costs a whole amount. */
function stakesOf(game: Game): bigint[] {
  const multiple = game.stakeMultipleMinor || 100n;
  let least = multiple;
  while (least < 10n || game.modes.some((mode) => (least * BigInt(mode.costX100)) % 100n !== 0n)) least += multiple;
  return [1n, 2n, 5n, 10n, 20n, 50n].map((times) => times * least);
}

export function Slot({ seat, game, session }: { seat: Seat; game: Game; session: Session }) {
  const canvas = useRef<HTMLCanvasElement>(null);
  const reels = useRef<Reels | null>(null);
  const clicked = useRef(false);
  const [wager, setWager] = useState({ mode: game.modes[0]?.name ?? "", stakeMinor: stakesOf(game)[0] ?? 0n });
  const [choice, setChoice] = useState(0);
  const [autoLeft, setAutoLeft] = useState(0);
  // The session knows of free spins before the reels stop. The controls follow the reels.
  const [round, setRound] = useState(session.openRound);
  const [outcome, setOutcome] = useState({
    text: round ? "Your open round goes on" : "Press Spin or the space bar",
    won: false,
  });
  const [shown, setShown] = useState<Presentation>();

  const costOf = (bet: typeof wager) =>
    (bet.stakeMinor * BigInt(game.modes.find(({ name }) => name === bet.mode)?.costX100 ?? 100)) / 100n;
  // A canary may offer an action that the live version does not name.
  const offered = [...Array(32).keys()]
    .filter((id) => (round?.nextActions ?? 0) & (1 << id))
    .map((id) => game.actions.find((action) => action.id === id) ?? { id, name: `action ${id}`, choices: 0 });
  const choices = Math.max(0, ...offered.map((action) => action.choices));
  const bets: [string, Bet][] = round
    ? offered.map((action) => [action.name, { action: action.id, choice: action.choices ? choice : 0 }])
    : [["Spin", wager]];
  /** The next step, where the player has nothing to decide. */
  const plain = bets.length === 1 && choices === 0 ? bets[0]?.[1] : undefined;

  const show = async (played: PlayResponse | undefined, costMinor: bigint) => {
    const presentation = played && readPresentation(game.id, played.presentation);
    const next = played ? outcomeOf(played, costMinor, seat.wallet) : { text: "Not played", won: false };
    await reels.current?.stop(presentation?.screens ?? [], next.won);
    if (!played) await session.refresh();
    setShown(presentation ?? shown);
    setOutcome(next);
    setChoice(0);
  };
  const step = async (bet: Bet | undefined) => {
    if (seat.busy || !bet) return;
    reels.current?.spin();
    setOutcome({ text: "", won: false });
    const played = await seat.step(session, bet, costOf(round ?? wager), show);
    setAutoLeft((left) => (played ? Math.max(0, left - Number(!session.openRound)) : 0));
  };

  useLayoutEffect(() => {
    reels.current = canvas.current && new Reels(canvas.current, symbolsOf(game.id));
    return () => reels.current?.close();
  }, []);
  useLayoutEffect(() => {
    if (!seat.busy) setRound(session.openRound);
    const press = (event: KeyboardEvent) => {
      if (event.key === "Enter" && event.repeat) event.preventDefault(); // it would click again and again
      if (event.code !== "Space" || (event.target as Element).closest("a, button, select, .table")) return;
      if (event.ctrlKey || event.altKey || event.metaKey || event.shiftKey) return;
      event.preventDefault();
      if (!event.repeat) void step(plain);
    };
    addEventListener("keydown", press);
    return () => removeEventListener("keydown", press);
  });
  // useEffect would clear the timer a frame after Stop, and it could fire before that.
  useLayoutEffect(() => {
    const timer = autoLeft > 0 && !seat.busy ? setTimeout(() => step(plain), autoPauseMS) : 0;
    return () => clearTimeout(timer);
  }, [autoLeft, seat.busy, round]);

  /** A double click in the lobby may end on a button that has just appeared. */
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
        <Connection seat={seat} />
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
        {/* Preact writes an empty text anew at each render, and a screen reader may then repeat the result. */}
        {outcome.text && shown?.feature ? <small> · {shown.feature}</small> : null}
      </p>
      <div class="controls" onClickCapture={dropStrayClick}>
        <p class="balance">
          Balance <b class="figure">{money(seat.balanceMinor, seat.wallet)}</b>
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
                {amount(stake, seat.wallet)}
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
                {name}, {amount(costOf({ ...(round ?? wager), mode: name }), seat.wallet)}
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
          <button key={i} type="button" class="spin" aria-disabled={seat.busy} onClick={() => step(bet)}>
            {name}
          </button>
        ))}
      </div>
      <p role="alert" class="held">
        {seat.trouble}
      </p>
    </section>
  );
}
