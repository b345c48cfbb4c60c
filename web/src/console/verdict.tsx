import { plural } from "../common/format";
import { State } from "../common/parts";
import { groupBy } from "./api";
import type { PlayCheck, RoundCheck } from "./schema";

const maxGamesInLine = 6;

const gamesOf = (rounds: RoundCheck[]) => [...new Set(rounds.map(({ game }) => game))];

function Games({ games, total }: { games: string[]; total: number }) {
  if (games.length === total) return null;
  if (games.length <= maxGamesInLine) return <span class="quiet">({games.join(", ")})</span>;
  return (
    <details class="quiet">
      <summary>{plural(games.length, "game")}</summary>
      {games.join(", ")}
    </details>
  );
}

/** The node's answer to whether the player can play. It is green only if no game refuses them. */
export function Verdict({ check }: { check: PlayCheck | undefined }) {
  const { verdict = "unknown", rounds = [], unchecked = [] } = check ?? {};
  const refused = rounds.filter((round) => round.verdict === "no");
  const others = rounds.filter((round) => round.verdict !== "no");
  const certain = verdict === "yes" && rounds.every((round) => round.verdict === "yes");
  return (
    <section class="standing" aria-label="Can the player play?">
      <State tone={certain ? "good" : verdict === "unknown" && refused.length === 0 ? "none" : "held"}>
        <b>{check?.summary ?? "Whether the player can play is unknown."}</b>
      </State>
      <ul>
        {groupBy([...refused, ...others], (round) => round.explanation).map(([text, same]) => (
          <li key={text}>
            {text} <Games games={gamesOf(same)} total={gamesOf(rounds).length} />
          </li>
        ))}
        {unchecked.map((text) => (
          <li key={text}>{text}</li>
        ))}
      </ul>
    </section>
  );
}
