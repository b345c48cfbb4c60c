// Responds to a Stake Engine front end's calls with the session of a launched game.

import type { Failure, PlayResponse, Wallet } from "@edgereel/client";
import { CasinoBalance, Lobby } from "@edgereel/client/game";
import {
  english,
  explain,
  fractionsOf,
  freeBet,
  type LaunchedGame,
  needsRelaunch,
  playUntilKnown,
  roundWinOf,
  stakesOf,
} from "@edgereel/client/page";
import { plural } from "../common/format";
import { tierNameOf } from "../common/tiers";
import type { Bookmark, Bookmarks } from "./bookmark";
import { type Book, finish, persist, readBook, refresh } from "./books";
import {
  CallError,
  configOf,
  costOf,
  errorReply,
  fromMode,
  type Reply,
  rejection,
  type Settings,
  toMicros,
  toMode,
  toPayout,
  toStakeMinor,
  unwrap,
} from "./protocol";

/** What the adapter shows on top of the game. */
export interface Screen {
  /** Shows a modal dialog, and returns the index of the button that the player chose. */
  ask(title: string, text: string, buttons: string[], link?: "exit" | "cashier"): Promise<number>;
  /** Loads the page again, because a game reads its bet levels and its active round only once. */
  reload(): Promise<never>;
}

type Fields = Record<string, unknown>;

interface ShownRound {
  readonly book: Book;
  bookmark: Bookmark;
}

/** How long a call may take before the player is told that the page is reconnecting. */
const slowCallMS = 5000;

export class Adapter {
  onPrize = () => {};

  readonly #launched: LaunchedGame;
  readonly #settings: Settings;
  readonly #screen: Screen;
  readonly #bookmarks: Bookmarks;
  readonly #lobby: Lobby;
  #funds: Pick<Wallet, "balanceMinor" | "carryFraction">;
  /** The round whose win the page has not collected with end-round. */
  #active: ShownRound | undefined;
  /** The grant that pays for every round until the page is loaded again. */
  #grant: { grantId: string; stakeMinor: bigint } | undefined;
  #authenticated = false;
  #playing = false;
  #queue: Promise<unknown> = Promise.resolve();
  #slowAtMS = Infinity;
  #casino: CasinoBalance | undefined;
  /** The balance in the game's last response, and the casino's balance if it has changed since. */
  #toldMinor: bigint | undefined;
  #untoldMinor: bigint | undefined;
  /** What the player's last bet cost or would have cost. */
  #wantedMinor = 0n;
  #offeredReload = false;

  constructor(
    launched: LaunchedGame,
    settings: Settings,
    screen: Screen,
    bookmarks: Bookmarks,
    lobby = new Lobby(launched),
  ) {
    this.#lobby = lobby;
    this.#launched = launched;
    this.#settings = settings;
    this.#screen = screen;
    this.#bookmarks = bookmarks;
    this.#funds = launched.wallet;
  }

  /** Starts to read a seamless wallet's balance while the game makes no calls. */
  followCasino(): void {
    if (!this.#launched.wallet.seamless) return;
    this.#casino = new CasinoBalance(this.#launched.player, (wallet) => void this.#sawCasino(wallet));
    this.#lobby.onCashier = () => void this.#casino?.expectDeposit();
  }

  /** Responds to a call. It never throws. */
  async respond(path: string, body: string): Promise<Reply> {
    try {
      return { status: 200, body: await this.#route(path, fieldsOf(body)) };
    } catch (error) {
      const failure: Failure =
        error instanceof CallError
          ? error.failure
          : { effect: "unknown", code: "internal", message: String(error), hint: "", refused: true };
      const message = failure.code === "player_stopped" ? failure.message : explain(failure, this.#launched);
      if (needsRelaunch(failure)) void this.#screen.ask("The game has stopped", message, []);
      if (needsRelaunch(failure)) this.#lobby.stopped(failure.code);
      if (needsRelaunch(failure)) this.#casino?.stop();
      if (failure.code === "insufficient_funds") this.#offerCashier(message);
      return errorReply(failure, message);
    } finally {
      this.#casino?.postpone();
      this.#lobby.balance(this.#untoldMinor ?? this.#cash / fractionsOf(1n));
    }
  }

  /** What the player must be able to see, whatever the game draws. */
  get status(): string[] {
    const { session, demo, money } = this.#launched;
    const { showNetPosition, showElapsedTime } = session.rules?.presentation ?? {};
    const { netMinor, elapsedMS } = session.realityCheck;
    return [
      demo && "Demo: play money",
      this.#grant && `${plural(this.#freeRoundsLeft(this.#grant), "free round")} left`,
      this.#grant && `Cash balance ${money({ fractions: this.#cash })}`,
      this.#untoldMinor !== undefined && `Balance at your casino ${money(this.#untoldMinor)}`,
      showNetPosition && `Net position ${money(netMinor - (this.#paidEarly?.roundWinMinor ?? 0n))}`,
      showElapsedTime && `Time ${new Date(elapsedMS).toISOString().slice(11, 19)}`,
      performance.now() > this.#slowAtMS && (session.jackpotPending ? english.jackpot_pending : english.unknown),
    ].filter((text) => typeof text === "string");
  }

  async #route(path: string, request: Fields): Promise<object> {
    switch (path) {
      case "/wallet/authenticate":
        return this.#inTurn(() => this.#authenticate());
      case "/wallet/balance":
        return this.#inTurn(async () => {
          await this.#readWallet();
          return { balance: this.#tellBalance() };
        });
      case "/wallet/play":
        // A page that loses patience and calls again must not place a second bet.
        if (this.#playing) throw rejection("step_pending", "the previous call of play has not returned");
        this.#playing = true;
        return this.#inTurn(() => this.#play(request)).finally(() => {
          this.#playing = false;
        });
      case "/wallet/end-round":
        return this.#inTurn(async () => {
          await this.#endRound();
          return { balance: this.#tellBalance() };
        });
      case "/bet/event":
        return this.#mark(String(request.event ?? ""));
      default:
        throw rejection("invalid", `${path} is not available`);
    }
  }

  /** Runs one call at a time, so that an older balance never replaces a newer one. */
  #inTurn(call: () => Promise<object>): Promise<object> {
    const result = this.#queue.then(async () => {
      this.#slowAtMS = performance.now() + this.#launched.session.waitMS + slowCallMS;
      try {
        return await call();
      } finally {
        this.#slowAtMS = Infinity;
      }
    });
    this.#queue = result.catch(() => {});
    return result;
  }

  async #ask(title: string, text: string, buttons = ["Continue"]): Promise<number> {
    this.#slowAtMS = Infinity;
    const chosen = await this.#screen.ask(title, text, buttons);
    this.#slowAtMS = performance.now() + slowCallMS;
    return chosen;
  }

  async #authenticate(): Promise<object> {
    const { game, session, wallet } = this.#launched;
    const resumed = this.#active ?? (await this.#resume());
    if (!resumed && !this.#authenticated) await this.#offerFreeRounds();
    this.#authenticated = true;
    let config = configOf(game, session.rules, wallet, this.#grant?.stakeMinor);
    if (config.betLevels.length === 0) {
      if (!resumed) throw rejection("not_offered", "the catalogue allows no bet in this game and currency");
      config = configOf(game, session.rules, wallet, toStakeMinor(resumed.bookmark.amount, wallet));
    }
    // web-sdk ignores defaultBetLevel. It starts at 1.00, which may not be allowed, or at the last round's amount.
    const idle = this.#settings.webSDK ? { amount: config.defaultBetLevel, active: false } : null;
    return { balance: this.#tellBalance(), config, round: resumed ? this.#roundOf(resumed) : idle };
  }

  /** Finds the round that is open in the cluster, or that was paid before this browser had shown all of it. */
  async #resume(): Promise<ShownRound | undefined> {
    const { session, wallet, money } = this.#launched;
    const { sessions } = await this.#readWallet();
    const open = session.openRound;
    if (open?.frozen) throw rejection("round_frozen", `round ${open.round} is frozen`);
    let bookmark = this.#bookmarks.load();
    if (open && open.round !== bookmark?.round) {
      const amount = toMicros(fractionsOf(open.stakeMinor), wallet);
      bookmark = { round: open.round, mode: fromMode(open.mode, this.#settings), amount, event: null };
    }
    if (!bookmark) {
      if (!this.#authenticated) await this.#announce(session.last); // it was decided while the page loaded
      return undefined;
    }
    try {
      const step = (sessions.find((s) => s.session === session.id)?.nextStep ?? 1n) - 1n;
      const latest = session.last ?? unwrap(await persist(() => session.lookUp(step)));
      if (latest.round === bookmark.round) {
        const book = await readBook(session, latest);
        const { grantId } = latest.freeRound ?? {};
        if (grantId) this.#grant = { grantId, stakeMinor: toStakeMinor(bookmark.amount, wallet) };
        if (book.last !== latest) this.#funds = book.last;
        return this.#activate({ book, bookmark });
      }
    } catch (error) {
      if (!(error instanceof CallError) || needsRelaunch(error.failure)) throw error;
    }
    // A round whose first steps can no longer be looked up must still pay.
    const paid = open && (await finish(session, open.round));
    this.#bookmarks.save(undefined);
    if (paid) {
      this.#funds = paid;
      await this.#ask("Your last round", `It cannot be shown again. It paid ${money(roundWinOf(paid))}.`);
      await this.#announce(paid);
    }
    return undefined;
  }

  async #play(request: Fields): Promise<object> {
    const { session, wallet } = this.#launched;
    const sent = String(request.mode);
    const bet = { mode: toMode(sent, this.#settings), stakeMinor: toStakeMinor(request.amount, wallet) };
    if (request.currency && request.currency !== wallet.currency) {
      throw rejection("wrong_currency", `the wallet's currency is ${wallet.currency}`);
    }
    this.#wantedMinor = BigInt(Math.ceil(Number(bet.stakeMinor) * costOf(sent, this.#settings, this.#launched.game)));
    await this.#endRound();
    await this.#launched.followRelease();
    await this.#leaveSpentGrant();
    await this.#checkReality();
    await this.#awaitResume();
    const played = await playUntilKnown(session, { ...bet, grantId: this.#grant?.grantId });
    if (played.effect === "not_applied" && !needsRelaunch(played)) await this.#catchUp();
    const first = unwrap(played);
    this.#lobby.played(first);
    const amount = toMicros(fractionsOf(bet.stakeMinor), wallet);
    const bookmark = { round: first.round, mode: sent, amount, event: null };
    if (first.roundOpen) this.#bookmarks.save(bookmark);
    const book = await readBook(session, first).catch((error) => {
      // The stake has been taken, so no error may tell the player that they were not charged.
      if (!(error instanceof CallError) || error.failure.code === "round_frozen") throw error;
      throw new CallError({ ...error.failure, effect: "unknown", refused: true });
    });
    this.#funds = book.last;
    const round = this.#activate({ book, bookmark });
    if (book.payoutX100 === 0) await this.#endRound(); // a page does not end a round that pays nothing
    return { balance: this.#tellBalance(), round: this.#roundOf(round) };
  }

  #offerCashier(message: string): void {
    void this.#casino?.expectDeposit();
    if (this.#casino && this.#lobby.urls.cashier) void this.#screen.ask("Low balance", message, ["Close"], "cashier");
  }

  /**
   * A game cannot be sent a balance, and many never ask for one. If the balance that it has would keep the player from
   * betting after a deposit, only a reload helps.
   */
  async #sawCasino({ balanceMinor, walletSeq }: Wallet): Promise<void> {
    const { game, session, money } = this.#launched;
    const told = this.#toldMinor;
    // During a round, the balance could reveal its win.
    if (told === undefined || this.#active || this.#playing) return;
    if (walletSeq < (session.last?.position.walletSeq ?? 0n)) return;
    this.#untoldMinor = balanceMinor === told ? undefined : balanceMinor;
    this.#lobby.balance(balanceMinor);
    const neededMinor = max(this.#wantedMinor, stakesOf(game, session.rules).defaultMinor);
    if (balanceMinor <= told || told >= neededMinor || this.#grant || this.#offeredReload) return;
    this.#offeredReload = true;
    await this.#screen.ask("Your balance has changed", `It is now ${money(balanceMinor)}.`, ["Continue"]);
    await this.#screen.reload();
  }

  /** Reloads the page if a bet was rejected because of something that only authenticate can tell it. */
  async #catchUp(): Promise<void> {
    const { session } = this.#launched;
    await refresh(session);
    if (session.openRound && !session.openRound.frozen) {
      await this.#ask("Unfinished round", "You started a round in another window. It will continue here.");
      await this.#screen.reload();
    }
    await this.#leaveSpentGrant();
  }

  #activate(round: ShownRound): ShownRound {
    this.#active = round;
    this.#bookmarks.save(round.bookmark);
    return round;
  }

  #mark(event: string): object {
    if (this.#active) {
      this.#active.bookmark = { ...this.#active.bookmark, event };
      this.#bookmarks.save(this.#active.bookmark);
    }
    return { event };
  }

  async #endRound(): Promise<void> {
    const last = this.#active?.book.last;
    if (!last) return;
    const paid = last.roundOpen ? await finish(this.#launched.session, last.round) : last;
    if (last.roundOpen) this.#funds = paid ?? (await this.#readWallet());
    await this.#announce(last);
    if (paid) this.#lobby.shown(paid);
    this.#active = undefined;
    this.#bookmarks.save(undefined);
  }

  /** A game knows only its book's payout, so the adapter explains the rest of the balance. */
  async #announce(step: PlayResponse | undefined): Promise<void> {
    if (!step?.jackpot) return;
    this.onPrize();
    const tier = tierNameOf(step.jackpot, [this.#launched.session.rules?.jackpot]);
    await this.#ask(
      "Added to your balance",
      `The ${tier} jackpot has paid you ${this.#launched.money(step.jackpot.prizeMinor)}, in addition to what the game shows.`,
    );
  }

  /** Holds a bet while the lobby has paused the game. The adapter cannot stop the game's autoplay, so it then asks. */
  async #awaitResume(): Promise<void> {
    while (this.#lobby.paused) {
      const text = "Your casino has paused the game. You can place your bet once it resumes.";
      if ((await this.#ask("The game is paused", text, ["Place the bet", "Stop"])) !== 0) {
        throw rejection("player_stopped", "You have stopped playing. No bet was placed.");
      }
    }
  }

  async #checkReality(): Promise<void> {
    const { session, money, lobbyURL } = this.#launched;
    const { due, elapsedMS, netMinor } = session.realityCheck;
    if (!due) return;
    const time = plural(Math.floor(elapsedMS / 60_000), "minute");
    const net = netMinor > 0n ? `won ${money(netMinor)}` : `lost ${money(-netMinor)}`;
    const text = `You have been playing for ${time}. In that time you have ${net}.`;
    if ((await this.#ask("Reality check", text, lobbyURL ? ["Keep playing"] : ["Keep playing", "Stop"])) !== 0) {
      throw rejection("player_stopped", "You have stopped playing. No bet was placed.");
    }
    session.realityCheck.acknowledge();
  }

  async #offerFreeRounds(): Promise<void> {
    const { game, session, money } = this.#launched;
    const bet = freeBet(game, session);
    if (!bet) return;
    const { maxWinMinor, expiresAtMs } = session.grant(bet.grantId) ?? {};
    const rounds = `${plural(this.#freeRoundsLeft(bet), "free round")} at ${money(bet.stakeMinor)}`;
    const cap = maxWinMinor ? ` Together they pay at most ${money(maxWinMinor)}.` : "";
    const expiry = new Date(Number(expiresAtMs)).toLocaleString("en", { dateStyle: "long", timeStyle: "short" });
    const text = `You have ${rounds}.${cap} Unused rounds expire on ${expiry}.`;
    if ((await this.#ask("Free rounds", text, ["Play them now", "Later"])) === 0) this.#grant = bet;
  }

  /** Stops the page after the last free round, so that autoplay cannot continue with the player's money. */
  async #leaveSpentGrant(): Promise<void> {
    if (!this.#grant || this.#freeRoundsLeft(this.#grant) > 0) return;
    const { session, money } = this.#launched;
    const cap = session.last?.freeRound?.roundCappedMinor ? "They reached their maximum win. " : "";
    const ended = session.grant(this.#grant.grantId);
    const total = ended ? `They won ${money(ended.wonMinor)} in total. ` : "";
    await this.#ask("Your free rounds are over", `${cap}${total}Your balance is ${money({ fractions: this.#cash })}.`);
    await this.#screen.reload();
  }

  #freeRoundsLeft({ grantId }: { grantId: string }): number {
    return this.#launched.session.freeRounds.find((grant) => grant.grantId === grantId)?.roundsLeft ?? 0;
  }

  async #readWallet(): Promise<Wallet> {
    const wallet = unwrap(await persist(() => this.#launched.player.wallet()));
    this.#funds = wallet;
    return wallet;
  }

  /** The step that has already paid the active round, if the table does not hold wins. */
  get #paidEarly(): PlayResponse | undefined {
    const last = this.#active?.book.last;
    return last?.roundOpen ? undefined : last;
  }

  /** The balance and the carry, without the active round's win, in fractions of a minor unit. */
  get #cash(): bigint {
    const win = this.#paidEarly ? fractionsOf(roundWinOf(this.#paidEarly)) : 0n;
    return max(0n, fractionsOf(this.#funds.balanceMinor) + this.#funds.carryFraction - win);
  }

  /** A game disables its button if the balance is below the stake, so a free stake counts as the lowest balance. */
  #tellBalance(): object {
    const { wallet } = this.#launched;
    [this.#toldMinor, this.#untoldMinor] = [this.#funds.balanceMinor, undefined];
    const fractions = max(this.#cash, fractionsOf(this.#grant?.stakeMinor ?? 0n));
    return { amount: toMicros(fractions, wallet), currency: wallet.currency };
  }

  #roundOf({ book, bookmark: { round, mode, amount, event } }: ShownRound): object {
    return {
      betID: Number(round.split("-").at(-1)),
      amount,
      payout: toPayout(amount, book.payoutX100, this.#launched.wallet),
      payoutMultiplier: book.payoutX100 / 100,
      costMultiplier: costOf(mode, this.#settings, this.#launched.game),
      active: this.#active?.book === book,
      mode,
      event,
      state: book.events,
    };
  }
}

const max = (a: bigint, b: bigint) => (a > b ? a : b);

function fieldsOf(body: string): Fields {
  try {
    return Object(JSON.parse(body || "{}"));
  } catch {
    throw rejection("invalid", "the request is not JSON");
  }
}
