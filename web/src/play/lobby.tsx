import type { Game } from "@edgereel/client";
import { count, percent } from "../common/format";
import { Icon } from "../screen/icon";
import { hueOf, symbolsOf } from "../screen/symbols";

export function Lobby({ games }: { games: Game[] }) {
  return (
    <main>
      <h1>Choose a game</h1>
      <p class="quiet">
        {games.length > 0
          ? "Each spin is settled exactly once, even if a region fails during the spin."
          : "No games are available."}
      </p>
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
            </a>
          </li>
        ))}
      </ul>
    </main>
  );
}
