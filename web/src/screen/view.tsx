import { useLayoutEffect, useRef } from "preact/hooks";
import { describe, type Presentation, type Words } from "./presentation";
import { Reels } from "./reels";
import { symbolsOf } from "./symbols";
import "./screen.css";

interface Props {
  game: string;
  /** The result of `readPresentation` or `readRound`. Without it, the reels show a sample of the game's symbols. */
  shown: Presentation | undefined;
  /** Whether wins are marked in gold. */
  won: boolean;
  /** Receives the reels, for a caller that animates them. */
  reels?: { current: Reels | null };
  words?: Words;
}

/** Draws the final screen of a step, or the raw record if the game has no grid. It needs no session. */
export function ScreenView({ game, shown, won, reels: shared, words }: Props) {
  const canvas = useRef<HTMLCanvasElement>(null);
  const own = useRef<Reels | null>(null);
  const reels = shared ?? own;
  const screen = shown?.screens.at(-1);
  useLayoutEffect(() => {
    reels.current = canvas.current && new Reels(canvas.current, symbolsOf(game));
    return () => reels.current?.close();
  }, []);
  useLayoutEffect(() => screen && reels.current?.show(screen, won), [screen]);
  useLayoutEffect(() => reels.current?.setNames(words?.symbols), [words?.symbols]);
  return (
    <div class="screen">
      <canvas
        ref={canvas}
        hidden={shown && !screen}
        role="img"
        aria-label={screen ? describe(screen, words) : (words?.reels ?? "Reels")}
      />
      {shown && !screen && <pre>{shown.text.slice(0, 1000)}</pre>}
    </div>
  );
}
