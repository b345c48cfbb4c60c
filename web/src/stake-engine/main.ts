// Starts a Stake Engine front end. Such a page reads its language and currency from the query as soon as it loads,
// so this script completes the launch first, and then replaces its own document with the studio's.

import { Lobby, Pots } from "@edgereel/client/game";
import { english, explain, type LaunchedGame, launch, needsRelaunch } from "@edgereel/client/page";
import { Adapter } from "./adapter";
import { browserBookmarks, protectHistoryState } from "./bookmark";
import { numberFormatFor } from "./currency";
import { intercept } from "./intercept";
import { describePots, showJackpotRules } from "./jackpot";
import { Overlay } from "./overlay";
import type { Settings } from "./protocol";
import { serveReplays } from "./replay";

const settings: Settings = JSON.parse(document.getElementById("settings")?.textContent ?? "");
const statusEveryMS = 250;
/** No request to this address leaves the page. */
const address = `${location.host}/stake-engine`;

async function start(): Promise<void> {
  const query = new URLSearchParams(location.search);
  const download = fetch(settings.page)
    .then((response) => (response.ok ? response.text() : undefined))
    .catch(() => undefined);
  if (settings.preview && query.get("replay") === "true") {
    serveReplays(query.get("rgs_url") ?? "", settings);
    return show((await download) ?? "");
  }
  const [launched, page] = await Promise.all([launch(), download]);
  if (launched.effect !== "applied") {
    const lobby = new Lobby(launched);
    lobby.stopped(launched.code);
    return fail(explain(launched), lobby, !needsRelaunch(launched));
  }
  const { player, wallet, game, demo, money } = launched.value;
  const lobby = new Lobby(launched.value);
  if (page === undefined) return fail(english.no_answer, lobby, true);

  const overlay = new Overlay(lobby);
  const adapter = new Adapter(launched.value, settings, overlay, browserBookmarks(wallet.wallet, game.id), lobby);
  protectHistoryState();
  Intl.NumberFormat = numberFormatFor(wallet);
  history.replaceState(history.state, "", `?${queryOf(launched.value)}`);
  let reloading: Promise<never> | undefined;
  intercept(address, (path, body) => reloading ?? adapter.respond(path, body));
  show(page);
  // Back can restore the page from the browser's cache, with the game's autoplay still running.
  addEventListener("pageshow", ({ persisted }) => {
    if (persisted) reloading = overlay.reload();
  });
  lobby.ready();
  adapter.followCasino(); // document.open has removed all listeners
  const pots = new Pots(player, { currency: wallet.currency, game: game.id });
  if (!demo) void pots.follow();
  adapter.onPrize = () => void pots.follow();
  overlay.onPots = () => void showJackpotRules(pots, launched.value, overlay);
  setInterval(() => overlay.showStatus(adapter.status, describePots(pots, money)), statusEveryMS);
}

function queryOf({ language, wallet, demo }: LaunchedGame): URLSearchParams {
  return new URLSearchParams({
    sessionID: "edgereel", // the token never appears in a URL
    rgs_url: address,
    lang: language.toLowerCase().split("-")[0] || "en",
    currency: wallet.currency,
    device: matchMedia("(pointer: coarse)").matches ? "mobile" : "desktop",
    social: "false",
    demo: String(demo),
  });
}

/** Unlike inserted elements, a written document runs its scripts in order and fires its load events. */
function show(page: string): void {
  document.open();
  document.write(page);
  document.close();
}

async function fail(text: string, lobby: Lobby, retryable: boolean): Promise<void> {
  await new Overlay(lobby).ask("The game cannot start", text, retryable ? ["Try again"] : []);
  location.reload();
}

addEventListener("load", start, { once: true });
