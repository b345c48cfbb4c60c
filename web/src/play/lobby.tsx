import type { Game, Jackpot } from "@edgereel/client";
import { Fragment } from "preact";
import { count, percent } from "../common/format";
import { Icon } from "../screen/icon";
import { hueOf, symbolsOf } from "../screen/symbols";
import { PotBar } from "./jackpot";
import type { PlayState } from "./state";

const titleOf = (jackpot?: Jackpot) => jackpot && (jackpot.pool?.name || `Jackpot ${jackpot.pool?.id}`);

export function Lobby({ state, games }: { state: PlayState; games: Game[] }) {
  return (
    <main>
      <h1>Choose a game</h1>
      <p class="quiet">
        {games.length > 0
          ? "Each spin is settled exactly once, even if a region fails during the spin."
          : "No games are available."}
      </p>
      {state.pots.jackpots.map((jackpot) => (
        <Fragment key={jackpot.pool?.id}>
          <h2>{titleOf(jackpot)}</h2>
          <PotBar state={state} jackpot={jackpot} />
        </Fragment>
      ))}
      <ul class="lobby">
        {games.map((game) => (
          <li key={game.id}>
            <a href={`#${game.id}`}>
              <span class="art" style={{ "--hue": String(hueOf(game.id)) }}>
                {symbolsOf(game.id)
                  .slice(0, 3)
                  .map((symbol) => (
                    <Icon key={symbol} symbol={symbol} />
                  ))}
              </span>
              <b>{game.name || game.id}</b>
              <span class="quiet">
                RTP {percent(game.rtp)} · <span class="whole">up to {count(game.modes[0]?.maxWinX ?? 0n)} ×</span>
              </span>
              <small>{titleOf(state.jackpotOf(game))}</small>
            </a>
          </li>
        ))}
      </ul>
    </main>
  );
}
