import { regionMap } from "../nodes.js";
import { Player, type PlayerConfig } from "../player.js";
import { type Applied, applied, asNotApplied, type NotApplied, type Options, refusal } from "../result.js";
import type { Game, GameAccess, Wallet } from "../schema.js";
import type { Session } from "../session.js";
import { noAnswer } from "../wire.js";
import { Access } from "./access.js";
import type { Amount } from "./amount.js";
import { readCode } from "./code.js";
import { formatMoney } from "./money.js";
import { codeOf, load, save } from "./saved.js";

export interface LaunchOptions extends Options, Partial<Omit<PlayerConfig, "wallet" | "token">> {
  /** The launch URL. The default is the page's own URL. Unless `nodes` is set, they are read from its origin. */
  readonly url?: string;
}

export interface LaunchedGame {
  readonly player: Player;
  readonly session: Session;
  readonly game: Game;
  /** The wallet when the page started. */
  readonly wallet: Wallet;
  readonly language: string;
  /** The way back to the operator's lobby, or "" if there is none. Link to it with target="_top". */
  readonly lobbyURL: string;
  /** Where the player can deposit, if the operator has said so. */
  readonly cashierURL?: string;
  /** The module that was due to play the wallet's next step when the page started. */
  readonly moduleDigest?: string;
  /** Whether the balance is play money. The page must say so. */
  readonly demo: boolean;
  /** Formats an amount in the wallet's currency and the player's language. */
  money(minor: Amount): string;
  /**
   * Reloads the page if a rollout has moved the player to a release with another front end, or if a renewal of
   * the token has reported a revision and no round is open. Call it after the player has seen a step's result. It
   * sends nothing unless that step was played by another module.
   */
  followRelease(): Promise<void>;
  /** Stops renewing the token, and aborts all requests. */
  close(): void;
}

export interface LaunchFailure extends NotApplied {
  /** The way back to the lobby, or "" if it is not known. */
  readonly lobbyURL: string;
  readonly language?: string;
}

/** Starts the game of a launch URL, or resumes it after a reload. The token is renewed until `close` is called. */
export async function launch(options: LaunchOptions = {}): Promise<Applied<LaunchedGame> | LaunchFailure> {
  if (!options.url) addEventListener("hashchange", reloadOnNewCode);
  const url = new URL(options.url ?? location.href);
  const saved = load(url);
  if (!saved) return { ...refusal("no_launch", "the URL has no launch code", "Open a URL from Launch."), lobbyURL: "" };
  save(saved);
  const failed = (failure: NotApplied): LaunchFailure => {
    const { language, lobbyURL } = readCode(saved.code, failure);
    return { ...failure, language, lobbyURL: saved.lobbyURL ?? lobbyURL };
  };
  const nodes = options.nodes ?? (await regionMap([url.origin], options.signal).catch(() => undefined));
  if (!nodes) return failed(asNotApplied(noAnswer(`${url.origin} returned no nodes`)));

  const access = new Access({ ...options, nodes }, saved);
  const granted = await access.obtain(options.signal);
  if (granted.effect !== "applied") return failed(granted);
  if (!options.url) await moveTo(granted.value.pageUrl);
  const player = new Player({ ...options, nodes, wallet: granted.value.wallet, token: granted.value.token });
  const started = await start(player, access, granted.value, options);
  if (started.effect !== "applied") {
    player.close();
    return { ...failed(started), lobbyURL: granted.value.lobbyUrl };
  }
  access.onToken = (token) => player.renew(token);
  void access.keepRenewing();
  return started;
}

async function start(
  player: Player,
  access: Access,
  granted: GameAccess,
  options: LaunchOptions,
): Promise<Applied<LaunchedGame> | NotApplied> {
  const [sat, read, games] = await Promise.all([
    player.sit(granted.game, options),
    player.wallet(options),
    player.games(options),
  ]);
  if (sat.effect !== "applied") return sat;
  if (read.effect !== "applied") return read;
  if (games.effect !== "applied") return games;
  const game = games.value.find(({ id }) => id === granted.game);
  if (!game) return refusal("unknown_game", `${granted.game} is not listed`, "Check the operator's catalogue.");
  const { language, lobbyUrl: lobbyURL, demo } = granted;
  await sat.value.recall(options);
  let { moduleDigest, revision } = granted;
  return applied({
    player,
    session: sat.value,
    game,
    wallet: read.value,
    language,
    lobbyURL,
    cashierURL: granted.cashierUrl,
    moduleDigest,
    demo,
    money: (minor) => formatMoney(minor, read.value, language),
    async followRelease() {
      if (options.url) return;
      const { last, openRound } = sat.value;
      const { latest } = access;
      if (!openRound && latest?.moduleDigest === moduleDigest && latest.revision !== revision) {
        await moveTo(latest.pageUrl);
        await reload(); // only the rules have changed
      }
      if (!last || last.moduleDigest === moduleDigest) return;
      const renewed = await access.obtain();
      if (renewed.effect !== "applied") return;
      ({ moduleDigest, revision } = renewed.value);
      await moveTo(renewed.value.pageUrl);
    },
    close() {
      access.close();
      player.close();
    },
  });
}

/** A second launch in the same frame may change only the URL's fragment, which does not load the page again. */
function reloadOnNewCode(): void {
  if (codeOf(location)) location.reload();
}

/** Loads another front end in the same history entry, which holds the token. In that case it never returns. */
async function moveTo(pageURL: string): Promise<void> {
  const page = new URL(pageURL, location.href);
  if (page.origin !== location.origin || location.pathname.startsWith(page.pathname)) return;
  history.replaceState(history.state, "", page);
  await reload();
}

function reload(): Promise<never> {
  location.reload();
  return new Promise(() => {});
}
