// The page of a game that an operator has launched. It shows one game and fills its frame.

import { explain, type LaunchedGame, launch, needsRelaunch } from "@edgereel/client/page";
import { render } from "preact";
import { useState } from "preact/hooks";
import { count, percent } from "../common/format";
import { Table } from "../common/parts";
import { Dialog } from "./dialog";
import { Limits } from "./protection";
import { Rounds } from "./rounds";
import { Slot } from "./slot";
import { PlayState } from "./state";

export async function startLaunched(): Promise<void> {
  render(
    <main class="launched">
      <div class="stage">
        <h1>Loading …</h1>
      </div>
    </main>,
    document.body,
  );
  const result = await launch();
  if (result.effect === "applied") {
    const { player, wallet, game } = result.value;
    document.title = game.name || game.id;
    return render(<Page state={new PlayState(player, wallet, result.value)} launched={result.value} />, document.body);
  }
  render(
    <main class="launched">
      <div class="stage">
        <Dialog
          title="The game cannot start"
          lobbyURL={result.lobbyURL}
          close={needsRelaunch(result) ? undefined : ["Try again", () => location.reload()]}
        >
          <p>{explain(result)}</p>
        </Dialog>
      </div>
    </main>,
    document.body,
  );
}

function Page({ state, launched: { game, session, lobbyURL, demo } }: { state: PlayState; launched: LaunchedGame }) {
  const [, redraw] = useState({});
  state.onChange = () => redraw({});
  const [infoOpen, setInfoOpen] = useState(false);
  const openInfo = () => {
    state.refresh();
    setInfoOpen(true);
  };
  const modes = game.modes.filter(({ name }) => session.rules?.modes.includes(name) ?? true);
  return (
    <main class="launched">
      <Slot state={state} game={game} session={session} covered={infoOpen}>
        {lobbyURL && (
          <a href={lobbyURL} target="_top">
            ‹ Lobby
          </a>
        )}
        <h1>{game.name || game.id}</h1>
        <button type="button" onClick={openInfo}>
          Info
        </button>
        {infoOpen && (
          <Dialog title="About this game" close={["Close", () => setInfoOpen(false)]}>
            <Table
              label="Modes"
              head={["Mode", "#Return to player", "#Top win"]}
              rows={modes.map(({ name, rtp, maxWinX }) => [name, name, percent(rtp), `${count(maxWinX)} ×`])}
            />
            {!demo && <Limits state={state} session={session} />}
            <Rounds state={state} />
          </Dialog>
        )}
      </Slot>
    </main>
  );
}
