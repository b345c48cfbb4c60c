// The page of a game that an operator has launched. It shows one game and fills its frame.

import { Lobby } from "@edgereel/client/game";
import { type LaunchedGame, launch, needsRelaunch } from "@edgereel/client/page";
import { render } from "preact";
import { useState } from "preact/hooks";
import { Dialog } from "./dialog";
import { Exit, LobbyLink } from "./exit";
import { loadLanguage, recallLanguage } from "./language";
import { Slot } from "./slot";
import { PlayState } from "./state";
import { describeFailure, t } from "./texts";

export async function startLaunched(): Promise<void> {
  recallLanguage();
  render(
    <main class="launched">
      <div class="stage">
        <h1>{t("loading")}</h1>
      </div>
    </main>,
    document.body,
  );
  const result = await launch();
  if (result.effect === "applied") {
    const { player, wallet, game, session, language } = result.value;
    const state = new PlayState(player, wallet, result.value);
    await Promise.all([loadLanguage(player, language), state.enter(game, session)]);
    document.title = game.name || game.id;
    render(<Page state={state} launched={result.value} />, document.body);
    if (!result.value.demo) void state.pots.follow();
    state.lobby.ready();
    state.reportFinished();
    return state.lobby.balance(state.balanceMinor);
  }
  if (result.language) recallLanguage(result.language);
  const lobby = new Lobby(result);
  lobby.stopped(result.code);
  render(
    <main class="launched">
      <div class="stage">
        <Dialog
          title={t("cannotStart")}
          actions={<Exit lobby={lobby} />}
          close={needsRelaunch(result) ? undefined : [t("tryAgain"), () => location.reload()]}
        >
          <p>{describeFailure(result)}</p>
        </Dialog>
      </div>
    </main>,
    document.body,
  );
}

function Page({ state, launched: { game, session } }: { state: PlayState; launched: LaunchedGame }) {
  const [, redraw] = useState({});
  state.onChange = () => redraw({});
  return (
    <main class="launched">
      <Slot state={state} game={game} session={session}>
        <LobbyLink lobby={state.lobby} to="exit" text={t("lobby")} />
        <h1>{game.name || game.id}</h1>
      </Slot>
    </main>
  );
}
