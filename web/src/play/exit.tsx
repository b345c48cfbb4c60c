import type { Lobby } from "@edgereel/client/game";
import { t } from "./texts";

/** Links to the casino's lobby or cashier, if the launch named it. */
export function LobbyLink({ lobby, to, text }: { lobby: Lobby; to: "exit" | "cashier"; text: string }) {
  if (!lobby.urls[to]) return null;
  return (
    <a href={lobby.urls[to]} target="_top" onClick={(click) => lobby.follow(to, click)}>
      {text}
    </a>
  );
}

/** The way out of a dialog that stops play. */
export function Exit({ lobby }: { lobby: Lobby }) {
  if (lobby.urls.exit) return <LobbyLink lobby={lobby} to="exit" text={t("backToLobby")} />;
  return (
    <button type="button" onClick={() => (history.length > 1 ? history.back() : close())}>
      {t("goBack")}
    </button>
  );
}
