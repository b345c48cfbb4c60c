import { type Applied, type Game, type NotApplied, Player, type Session } from "@edgereel/client";
import { explain } from "@edgereel/client/page";
import { useEffect, useState } from "preact/hooks";
import { Header } from "../common/parts";
import { type Site, start, useRoute } from "../common/site";
import { describeOwed } from "./advice";
import { Connection, Gaps, Regions } from "./connection";
import { loadLanguage } from "./language";
import { startLaunched } from "./launched";
import { startLinked } from "./linked";
import { Lobby } from "./lobby";
import { roundTokenOf } from "./read-linked";
import { Payments, Rounds } from "./rounds";
import { Slot } from "./slot";
import { PlayState } from "./state";
import { language, setLanguage } from "./texts";
import { loadVerifier } from "./verify";
import "./play.css";
import "./jackpot.css";

function Page({ site, state, games }: { site: Site; state: PlayState; games: Game[] }) {
  const [, redraw] = useState({});
  state.onChange = () => redraw({});
  const [id] = useRoute();
  const game = games.length === 1 ? games[0] : games.find((g) => g.id === id);
  return (
    <>
      <Header>
        <nav>
          <a href="#lobby" aria-current={!game && "page"}>
            Lobby
          </a>
          {site.demo && (
            <a href="/console" target="_blank" rel="noopener">
              Console
            </a>
          )}
        </nav>
        <span class="quiet">
          {site.demo && "Play money "}
          {!game && <code>{state.money(state.balanceMinor)}</code>}{" "}
          {!game && describeOwed(state.owed, state.current?.session, state.money)}
        </span>
      </Header>
      {game ? <Room key={game.id} site={site} state={state} game={game} /> : <Lobby state={state} games={games} />}
    </>
  );
}

function Room({ site, state, game }: { site: Site; state: PlayState; game: Game }) {
  const [sat, setSat] = useState<Applied<Session> | NotApplied>();
  const [left] = useState(() => new AbortController());
  const sit = async () => {
    const result = await state.player.sit(game.id);
    if (result.effect === "applied") await result.value.recall();
    if (left.signal.aborted) return;
    if (result.effect === "applied") await state.enter(game, result.value);
    setSat(result);
  };
  useEffect(() => {
    void sit();
    return () => left.abort();
  }, []);
  useEffect(() => void scrollTo(0, 0), []);
  return (
    <main class="room">
      {sat?.effect === "applied" ? (
        <Slot state={state} game={game} session={sat.value}>
          <h1>{game.name || game.id}</h1>
          <Connection state={state} />
        </Slot>
      ) : (
        <section class="stage" aria-label="Game">
          <h1>{game.name || game.id}</h1>
          <p role="status">{sat ? explain(sat) : "Opening the session …"}</p>
          {sat && (
            <button type="button" onClick={sit}>
              Try again
            </button>
          )}
        </section>
      )}
      <div class="side">
        {site.demo?.kills && <Regions state={state} nodes={site.nodes} />}
        <Gaps state={state} />
        {sat?.effect === "applied" && <Rounds state={state} game={game} session={sat.value} />}
        <Payments state={state} />
      </div>
    </main>
  );
}

/** Builds the page for a token that is not bound to a game. */
async function withLobby(site: Site) {
  const wallet = sessionStorage.getItem("wallet") ?? site.demo?.players[0]?.wallet;
  const token = sessionStorage.getItem("token") ?? site.demo?.players[0]?.token;
  if (!wallet || !token)
    throw new Error("Open this page from your operator's site. The link must end in #wallet=…&token=…");
  const player = new Player({ nodes: site.nodes, wallet, token });
  const [read, games] = await Promise.all([player.wallet(), player.games(), loadLanguage(player, language)]);
  if (read.effect !== "applied") throw new Error(explain(read));
  if (games.effect !== "applied") throw new Error(explain(games));
  // A disabled game stays listed if the player has an open round in it, so that they can finish the round.
  const playable = games.value.filter(
    ({ id, enabled }) => enabled || read.value.sessions.some((s) => s.game === id && s.openRound),
  );
  const state = new PlayState(player, read.value);
  void state.pots.follow();
  return <Page site={site} state={state} games={playable} />;
}

setLanguage(new URLSearchParams(location.search).get("language"));
if (roundTokenOf(location)) {
  void startLinked();
} else {
  loadVerifier();
  void (location.pathname.startsWith("/play/") ? startLaunched() : start(withLobby));
}
