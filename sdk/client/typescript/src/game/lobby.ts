import type { Currency } from "../page/money.js";
import type { PlayResponse } from "../schema.js";

/** What a game posts to its lobby. Amounts are decimal strings of minor units. */
export type GameMessage =
  | { type: "edgereel.ready"; game: string; demo: boolean }
  | { type: "edgereel.balance"; balanceMinor: string; currency: string; exponent: number; demo: boolean }
  | { type: "edgereel.round"; state: "started"; round: string; costMinor: string }
  | { type: "edgereel.round"; state: "ended"; round: string; winMinor: string }
  | { type: "edgereel.jackpot"; round: string; pool: string; tier: string; prizeMinor: string }
  | { type: "edgereel.paused"; paused: boolean }
  | { type: "edgereel.stopped"; code: string }
  | { type: "edgereel.exit" | "edgereel.cashier" };

/** What a lobby posts to its game. */
export type LobbyMessage =
  { type: "edgereel.pause" | "edgereel.resume" } | { type: "edgereel.handle"; exit?: boolean; cashier?: boolean };

/** The result of `launch`, whether or not it succeeded. */
interface Launch {
  readonly lobbyURL: string;
  readonly cashierURL?: string;
  readonly game?: { readonly id: string };
  readonly wallet?: Currency;
  readonly demo?: boolean;
}

/** The casino's page around a game. Messages pass only if the parent window has the origin of the lobby URL. */
export class Lobby {
  /** While this is true, the page must play no step, and must stop Autoplay. */
  paused = false;
  onChange = () => {};
  /** Runs when the player follows a link. Stop Autoplay in it, because the lobby may keep the frame loaded. */
  onFollow = () => {};
  /** Runs when the player may be about to deposit or has just done so: at the cashier link, and on resume. */
  onCashier = () => {};
  /** The targets of the two links out of the game, or "". */
  readonly urls: { readonly exit: string; readonly cashier: string };

  readonly #launch: Launch;
  readonly #origin: string | undefined;
  #handles = { exit: false, cashier: false };
  #balanceMinor: bigint | undefined;

  constructor(launch: Launch) {
    this.#launch = launch;
    this.urls = { exit: launch.lobbyURL, cashier: launch.cashierURL ?? "" };
    this.#origin = globalThis.parent === globalThis.self ? undefined : originOf(launch.lobbyURL);
    if (this.#origin) addEventListener("message", this.#receive);
  }

  /** Reports that the player can play. */
  ready(): void {
    this.#balanceMinor = undefined; // a lobby may have ignored a balance that came first
    if (this.#origin) addEventListener("message", this.#receive); // document.open removes listeners
    this.#post({ type: "edgereel.ready", game: this.#launch.game?.id ?? "", demo: Boolean(this.#launch.demo) });
  }

  /** Reports the displayed balance, if it has changed. */
  balance(balanceMinor: bigint): void {
    const { wallet, demo = false } = this.#launch;
    if (!wallet || balanceMinor === this.#balanceMinor) return;
    this.#balanceMinor = balanceMinor;
    const { currency, exponent } = wallet;
    this.#post({ type: "edgereel.balance", balanceMinor: String(balanceMinor), currency, exponent, demo });
  }

  /** Call it when a step's response arrives. It reports the start of a round. */
  played({ round, costMinor, freeRound }: PlayResponse): void {
    if (costMinor || freeRound?.stakeMinor)
      this.#post({ type: "edgereel.round", state: "started", round, costMinor: String(costMinor) });
  }

  /** Call it when the player has seen a step, so that the lobby reveals no win early. It reports the end of a round. */
  shown({
    round,
    roundOpen,
    roundWinMinor,
    jackpot,
  }: Pick<PlayResponse, "round" | "roundOpen" | "roundWinMinor" | "jackpot">): void {
    if (roundOpen) return;
    if (jackpot) this.#post({ type: "edgereel.jackpot", round, ...jackpot, prizeMinor: String(jackpot.prizeMinor) });
    this.#post({ type: "edgereel.round", state: "ended", round, winMinor: String(roundWinMinor) });
  }

  /** Reports the error code because of which the game cannot start or continue. */
  stopped(code: string): void {
    this.#post({ type: "edgereel.stopped", code });
  }

  /** Call it when a link to one of `urls` is clicked. It cancels the navigation if the lobby handles that link. */
  follow(link: "exit" | "cashier", click: Event): void {
    this.onFollow();
    if (link === "cashier") this.onCashier();
    this.#post({ type: `edgereel.${link}` });
    if (this.#handles[link]) click.preventDefault();
  }

  #post(message: GameMessage): void {
    if (this.#origin) parent.postMessage(message, this.#origin);
  }

  readonly #receive = ({ source, origin, data }: MessageEvent<LobbyMessage | null>): void => {
    if (source !== parent || origin !== this.#origin) return;
    if (data?.type === "edgereel.handle") this.#handles = { exit: data.exit === true, cashier: data.cashier === true };
    if (data?.type !== "edgereel.pause" && data?.type !== "edgereel.resume") return;
    this.paused = data.type === "edgereel.pause";
    this.onChange();
    if (!this.paused) this.onCashier();
    this.#post({ type: "edgereel.paused", paused: this.paused });
  };
}

function originOf(url: string): string | undefined {
  try {
    return new URL(url).origin;
  } catch {
    return undefined;
  }
}
