import type { Game } from "@edgereel/client";
import { count, percent } from "../common/format";
import { lookOf, symbolsOf } from "../screen/symbols";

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
              <span class="art">
                {symbolsOf(game.id)
                  .slice(0, 3)
                  .map(lookOf)
                  .map(([path, colour]) => (
                    <svg key={path} viewBox="0 0 24 24" aria-hidden="true">
                      <path d={path} fill={colour} />
                    </svg>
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
