// Starts a Stake Engine front end. Such a page reads its language and currency from the query as soon as it loads,
// so this script completes the launch first, and then replaces its own document with the studio's.

import { Lobby, Pots } from "@edgereel/client/game";
import { type Currency, launch, needsRelaunch } from "@edgereel/client/page";
import { loadLanguage, recallLanguage } from "../play/language";
import { loadLinkedRound } from "../play/linked-round";
import { roundTokenOf } from "../play/read-linked";
import { describeFailure, sentences, t } from "../play/texts";
import { Adapter } from "./adapter";
import { browserBookmarks, protectHistoryState } from "./bookmark";
import { numberFormatFor, replayFormatFor } from "./currency";
import { chosenRound, serveRound, showHistory } from "./history";
import { intercept } from "./intercept";
import { describePots, showJackpotRules } from "./jackpot";
import { serveLinked, showRecord } from "./linked";
import { Overlay, statusEveryMS } from "./overlay";
import { type Settings, toLang } from "./protocol";
import { serveReplays } from "./replay";

const settings: Settings = JSON.parse(document.getElementById("settings")?.textContent ?? "");
/** No request to this address leaves the page. */
const address = `${location.host}/stake-engine`;

async function start(): Promise<void> {
  const query = new URLSearchParams(location.search);
  const download = fetch(settings.page)
    .then((response) => (response.ok ? response.text() : undefined))
    .catch(() => undefined);
  if (roundTokenOf(location)) return startLinked(download);
  const past = chosenRound();
  if (settings.preview && !past && query.get("replay") === "true") {
    serveReplays(query.get("rgs_url") ?? "", settings);
    return show((await download) ?? "");
  }
  const [launched, page] = await Promise.all([launch(), download]);
  if (launched.effect !== "applied") {
    const lobby = new Lobby(launched);
    lobby.stopped(launched.code);
    recallLanguage(launched.language);
    return fail(describeFailure(launched), lobby, !needsRelaunch(launched));
  }
  const { player, wallet, game, demo, money, language } = launched.value;
  await loadLanguage(player, language);
  const lobby = new Lobby(launched.value);
  if (page === undefined) return fail(sentences().no_answer, lobby, true);

  const overlay = new Overlay(lobby);
  protectHistoryState();
  Intl.NumberFormat = past ? replayFormatFor(wallet) : numberFormatFor(wallet);
  const replay = past && (await serveRound(address, past, launched.value, settings, overlay));
  history.replaceState(history.state, "", `?${queryOf(language, wallet, demo, replay)}`);
  if (replay) {
    show(page);
    return lobby.ready();
  }

  const adapter = new Adapter(launched.value, settings, overlay, browserBookmarks(wallet.wallet, game.id), lobby);
  let reloading: Promise<never> | undefined;
  intercept(address, (path, body) => reloading ?? adapter.respond(path, body));
  show(page, () => adapter.presses.listen((event) => !overlay.owns(event)));
  // Back can restore the page from the browser's cache, with the game's autoplay still running.
  addEventListener("pageshow", ({ persisted }) => {
    if (persisted) reloading = overlay.reload();
  });
  lobby.ready();
  void adapter.followBalance(); // document.open has removed all listeners
  const pots = new Pots(player, { currency: wallet.currency, game: game.id });
  if (!demo) void pots.follow();
  if (!demo) overlay.showLink(t("history"), () => void showHistory(launched.value, overlay, () => adapter.leave()));
  adapter.onPrize = () => void pots.follow();
  overlay.onPots = () => void showJackpotRules(pots, launched.value, overlay);
  setInterval(() => overlay.showStatus(adapter.status, describePots(pots, money)), statusEveryMS);
}

async function startLinked(download: Promise<string | undefined>): Promise<void> {
  const [read, page] = await Promise.all([loadLinkedRound(), download]);
  if (read.effect !== "applied" || page === undefined) return showRecord(location.hash);
  const round = read.value;
  const replay = serveLinked(address, round, settings);
  if (!replay) return showRecord(location.hash);
  Intl.NumberFormat = replayFormatFor(round);
  history.replaceState(null, "", `?${queryOf(round.language, round, false, replay)}${location.hash}`);
  show(page);
}

function queryOf(language: string, { currency }: Currency, demo: boolean, replay: Record<string, string> = {}) {
  return new URLSearchParams({
    sessionID: "edgereel", // the token never appears in a URL
    rgs_url: address,
    lang: toLang(language),
    currency,
    device: matchMedia("(pointer: coarse)").matches ? "mobile" : "desktop",
    social: "false",
    demo: String(demo),
    ...replay,
  });
}

/** Unlike inserted elements, a written document runs its scripts in order and fires its load events. */
function show(page: string, addListeners = () => {}): void {
  document.open();
  addListeners();
  document.write(page);
  document.close();
}

async function fail(text: string, lobby: Lobby, retryable: boolean): Promise<void> {
  const overlay = new Overlay(lobby);
  await overlay.ask(t("cannotStart"), text, retryable ? [t("tryAgain")] : []);
  await overlay.reload();
}

addEventListener("load", start, { once: true });
