// Responds to a Stake Engine front end's calls with the session of a launched game.

import type { Failure, PlayResponse, Wallet } from "@edgereel/client";
import { CasinoBalance, Controls, Lobby } from "@edgereel/client/game";
import {
  type Amount,
  exactCostOf,
  fractionsOf,
  freeBet,
  type LaunchedGame,
  needsRelaunch,
  playUntilKnown,
  roundWinOf,
  stakesOf,
} from "@edgereel/client/page";
import { describeOwed } from "../play/advice";
import { describeFailure, sentences, t } from "../play/texts";
import type { Bookmark, Bookmarks } from "./bookmark";
import { type Book, finish, persist, readBook, refresh } from "./books";
import { Dialogs, reasonOf, type Screen } from "./dialogs";
import { Presses } from "./presses";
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
import { Suspense } from "./suspense";

type Fields = Record<string, unknown>;
type Balance = Pick<Wallet, "balanceMinor" | "walletSeq">;

interface ShownRound {
  readonly book: Book;
  bookmark: Bookmark;
}

/** How long a call may take before the player is told that the page is reconnecting. */
const slowCallMS = 5000;

export class Adapter {
  onPrize = () => {};
  readonly presses = new Presses();

  readonly #launched: LaunchedGame;
  readonly #settings: Settings;
  readonly #screen: Screen;
  readonly #bookmarks: Bookmarks;
  readonly #lobby: Lobby;
  readonly #dialogs: Dialogs;
  /** The game has its own buttons, so this only keeps the stake for its next start. */
  readonly #controls: Controls;
  readonly #suspense = new Suspense((paid) => {
    if (paid) this.#lobby.shown(paid);
    this.#showBalance();
  });
  #funds: Wallet | PlayResponse;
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
  /** A balance that was seen outside the game's calls, and has not been shown yet. */
  #news: Balance | undefined;
  /** What the player's last bet cost or would have cost. */
  #wanted: Amount = 0n;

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
    this.#dialogs = new Dialogs(launched, (...dialog) => this.#ask(...dialog));
    this.#funds = launched.wallet;
    this.#controls = Object.assign(new Controls(launched), { freeRoundsPostponed: true });
  }

  /** Starts to watch for changes of the balance that the game did not cause, such as a deposit. */
  async followBalance(): Promise<void> {
    const { player, wallet, demo } = this.#launched;
    if (wallet.seamless) {
      const onWallet = (read: Wallet) => {
        if (this.#active || this.#playing) return; // a reading during a round could lack its win
        this.#funds = read;
        this.#saw(read);
      };
      this.#casino = new CasinoBalance(player, onWallet, wallet);
      this.#lobby.onCashier = () => void this.#casino?.expectDeposit();
    } else if (!demo) {
      for await (const change of player.changes(wallet.walletSeq)) {
        if (change.effect === "applied") this.#saw(change.value);
        else if (needsRelaunch(change)) this.#stop(change);
      }
    }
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
      const reading = this.#casino?.failed(failure);
      if (failure.owed) await reading;
      const owed = failure.owed ? this.#describeOwed() : "";
      const reason = `${owed} ${reasonOf(failure, this.#launched, this.#wanted)}`.trim();
      if (needsRelaunch(failure)) this.#stop(failure);
      else if ((await this.#explain(path, failure, reason)) === "retry") return await this.respond(path, body);
      return errorReply(failure, reason);
    } finally {
      const { last } = this.#launched.session;
      if (last) this.#casino?.played(last);
      this.#showBalance();
    }
  }

  /** What the player must be able to see, whatever the game draws. */
  get status(): string[] {
    const { session, demo, money } = this.#launched;
    const { showNetPosition, showElapsedTime } = session.rules?.presentation ?? {};
    const { netMinor, elapsedMS } = session.realityCheck;
    return [
      demo && t("demo"),
      this.#grant && t("freeRoundsLeft", { count: this.#freeRoundsLeft(this.#grant) }),
      this.#grant && t("cashBalance", { balance: money({ fractions: this.#cashWithout(this.#unseen) }) }),
      this.#untoldMinor !== undefined && t("casinoBalance", { balance: money(this.#untoldMinor) }),
      this.#describeOwed() || false,
      showNetPosition && t("netPosition", { amount: money(netMinor - (this.#unseen?.roundWinMinor ?? 0n)) }),
      showElapsedTime && t("elapsed", { time: new Date(elapsedMS).toISOString().slice(11, 19) }),
      performance.now() > this.#slowAtMS && sentences()[session.jackpotPending ? "jackpot_pending" : "unknown"],
    ].filter((text) => typeof text === "string");
  }

  /** Tells the lobby a result that is being kept back, because the page is about to be replaced. */
  leave(): void {
    this.#suspense.reveal();
  }

  /** Leaves out the round that the game is still showing. */
  #describeOwed(): string {
    const { session, money } = this.#launched;
    const owed = this.#casino?.owed.filter(({ round }) => round !== this.#suspense.round);
    return describeOwed(owed ?? [], session, money);
  }

  #stop(failure: Failure): void {
    void this.#screen.ask(t("stopped"), describeFailure(failure), []);
    this.#suspense.reveal();
    this.#lobby.stopped(failure.code);
    this.#casino?.stop();
  }

  /**
   * Shows why a call was refused. web-sdk shows any error on a screen that cannot be closed, so it never gets one:
   * the call is repeated, or the game is loaded again.
   */
  async #explain(path: string, { code, effect }: Failure, reason: string): Promise<"retry" | "reply"> {
    const isBet = path === "/wallet/play";
    // A pending step means that an earlier call is still running.
    if (code === "step_pending" || !path.startsWith("/wallet/")) return "reply";
    const needsDeposit = code === "insufficient_funds";
    const link = needsDeposit && this.#lobby.urls.cashier ? "cashier" : "exit";
    // A round freezes after its stake was taken.
    const noBet = isBet && effect !== "unknown" && code !== "round_frozen";
    const title = t(noBet ? "noBet" : path === "/wallet/authenticate" ? "cannotStart" : "stopped");
    const ask = (...buttons: string[]) => this.#screen.ask(title, reason, buttons, link);
    if (code === "player_stopped") return this.#settings.webSDK ? this.#screen.reload() : "reply";
    if (!this.#settings.webSDK) {
      if (isBet) void ask(t("close"));
      return "reply";
    }
    // The page's own address may be down, while the client can still reach another region.
    if (effect !== "not_applied_retryable") await ask(t(noBet ? "continue" : "tryAgain"));
    else if ((await ask(t("tryAgain"), t("cancel"))) === 0) {
      this.presses.press();
      return "retry";
    }
    return this.#screen.reload();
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
      case "/wallet/play": {
        // A page that loses patience and calls again must not place a second bet.
        if (this.#playing) throw rejection("step_pending", "the previous call of play has not returned");
        this.#playing = true;
        const pressed = this.presses.take();
        return this.#inTurn(() => this.#play(request, pressed)).finally(() => {
          this.#playing = false;
          this.presses.take(); // a press while this bet was pending was not meant for the next one
        });
      }
      case "/wallet/end-round":
        // web-sdk ends a bonus after the press that closes its last screen. Other pages may do so after the next spin's.
        if (this.#settings.webSDK) this.presses.take();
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

  async #ask(...dialog: Parameters<Screen["ask"]>): Promise<number> {
    this.#slowAtMS = Infinity;
    const chosen = await this.#screen.ask(...dialog);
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
    const last = toMicros(fractionsOf(this.#controls.wager.stakeMinor), wallet);
    config.defaultBetLevel = config.betLevels.findLast((level) => level <= last) ?? config.minBet;
    // web-sdk ignores defaultBetLevel. It starts at 1.00, which may not be allowed, or at the last round's amount.
    const idle = this.#settings.webSDK ? { amount: config.defaultBetLevel, active: false } : null;
    return { balance: this.#tellBalance(), config, round: resumed ? this.#roundOf(resumed) : idle };
  }

  /** Finds the round that is open in the cluster, or that was paid before this browser had shown all of it. */
  async #resume(): Promise<ShownRound | undefined> {
    const { session, wallet } = this.#launched;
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
      await this.#dialogs.finishedUnshown(paid);
      await this.#announce(paid);
    }
    return undefined;
  }

  async #play(request: Fields, pressed: boolean): Promise<object> {
    this.#suspense.reveal(); // a game that bets again has shown its last round
    const { game, session, wallet } = this.#launched;
    const sent = String(request.mode);
    const bet = { mode: toMode(sent, this.#settings), stakeMinor: toStakeMinor(request.amount, wallet) };
    if (request.currency && request.currency !== wallet.currency) {
      throw rejection("wrong_currency", `the wallet's currency is ${wallet.currency}`);
    }
    this.#wanted = exactCostOf(game, bet);
    await this.#endRound();
    await this.#launched.followRelease();
    await this.#leaveSpentGrant();
    await this.#awaitConsent(pressed);
    const played = await playUntilKnown(session, { ...bet, grantId: this.#grant?.grantId });
    const keeps = played.effect === "applied" || bet.stakeMinor < this.#controls.wager.stakeMinor;
    if (keeps && !this.#grant) this.#controls.select({ stakeMinor: bet.stakeMinor });
    if (played.effect === "not_applied" && !needsRelaunch(played)) await this.#catchUp();
    const first = unwrap(played);
    this.#suspense.spinning(first.round);
    this.#lobby.played(first);
    this.#casino?.played(first);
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

  #saw(news: Balance): void {
    this.#news = news;
    this.#showBalance();
  }

  /** Brings the lobby and the status line up to date. During a round, news of the balance could reveal its win. */
  #showBalance(): void {
    const [news, funds, told] = [this.#news, this.#funds, this.#toldMinor];
    if (news && told !== undefined && !this.#playing && !this.#suspense.round) {
      this.#news = undefined;
      if (news.walletSeq >= ("position" in funds ? funds.position : funds).walletSeq) {
        this.#untoldMinor = news.balanceMinor === told ? undefined : news.balanceMinor;
        void this.#offerReload(told, news.balanceMinor);
      }
    }
    this.#lobby.balance(this.#untoldMinor ?? this.#cashWithout(this.#unseen) / fractionsOf(1n));
  }

  /**
   * A game cannot be sent a balance, and many never ask for one. If the balance that it has would keep the player from
   * betting after a deposit, only a reload helps.
   */
  async #offerReload(toldMinor: bigint, balanceMinor: bigint): Promise<void> {
    const { game, session, money } = this.#launched;
    const needed = max(fractionsOf(this.#wanted), fractionsOf(stakesOf(game, session.rules).defaultMinor));
    if (balanceMinor <= toldMinor || fractionsOf(toldMinor) >= needed || this.#grant) return;
    await this.#screen.ask(t("balanceChanged"), t("balanceNow", { balance: money(balanceMinor) }), [t("continue")]);
    await this.#screen.reload();
  }

  /** Reloads the page if a bet was rejected because of something that only authenticate can tell it. */
  async #catchUp(): Promise<void> {
    const { session } = this.#launched;
    await refresh(session);
    if (session.openRound && !session.openRound.frozen) {
      await this.#dialogs.unfinishedElsewhere();
      await this.#screen.reload();
    }
    await this.#leaveSpentGrant();
  }

  #activate(round: ShownRound): ShownRound {
    this.#active = round;
    this.#suspense.spinning(round.bookmark.round);
    this.#bookmarks.save(round.bookmark);
    return round;
  }

  #mark(event: string): object {
    if (this.#suspense.round) this.#suspense.spinning(this.#suspense.round);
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
    else if (isOwed(last, this.#casino)) await this.#readWallet(); // the step's balance includes the win
    await this.#announce(last);
    this.#active = undefined;
    this.#bookmarks.save(undefined);
    this.#suspense.ended(paid);
  }

  async #announce(step: PlayResponse | undefined): Promise<void> {
    if (!step?.jackpot) return;
    this.onPrize();
    await this.#dialogs.prize(step.jackpot);
  }

  /** Holds a bet until the brand's rules and the lobby allow it. The adapter cannot stop the game's autoplay. */
  async #awaitConsent(pressed: boolean): Promise<void> {
    const { session } = this.#launched;
    if (session.realityCheck.due) {
      await this.#dialogs.realityCheck();
      session.realityCheck.acknowledge();
    }
    if (session.rules?.presentation?.noAutoplay && !pressed) {
      await this.#dialogs.confirmBet(this.#grant ? undefined : this.#wanted);
    }
    while (this.#lobby.paused) await this.#dialogs.paused();
  }

  async #offerFreeRounds(): Promise<void> {
    const bet = freeBet(this.#launched.game, this.#launched.session);
    if (bet && (await this.#dialogs.offerFreeRounds(bet, this.#freeRoundsLeft(bet)))) this.#grant = bet;
  }

  /** Stops the page after the last free round, so that autoplay cannot continue with the player's money. */
  async #leaveSpentGrant(): Promise<void> {
    if (!this.#grant || this.#freeRoundsLeft(this.#grant) > 0) return;
    if (this.#casino) await this.#readWallet(); // the casino may not have paid the last round
    await this.#dialogs.freeRoundsOver(this.#grant.grantId, { fractions: this.#cashWithout(this.#paidEarly) });
    await this.#screen.reload();
  }

  #freeRoundsLeft({ grantId }: { grantId: string }): number {
    return this.#launched.session.freeRounds.find((grant) => grant.grantId === grantId)?.roundsLeft ?? 0;
  }

  async #readWallet(): Promise<Wallet> {
    const wallet = unwrap(await persist(() => this.#launched.player.wallet()));
    this.#funds = wallet;
    if (this.#news && this.#news.walletSeq <= wallet.walletSeq) this.#news = undefined;
    return wallet;
  }

  /** The step that has already paid the active round, if the table does not hold wins. */
  get #paidEarly(): PlayResponse | undefined {
    const last = this.#active?.book.last;
    return last?.roundOpen ? undefined : last;
  }

  /** The step that has paid a round whose result the player has not seen yet. */
  get #unseen(): PlayResponse | undefined {
    const { last } = this.#launched.session;
    return last && last.round === this.#suspense.round && !last.roundOpen ? last : this.#paidEarly;
  }

  /** The balance and the carry, without the win of a round, in fractions of a minor unit. */
  #cashWithout(paid: PlayResponse | undefined): bigint {
    const included = paid && !("owed" in this.#funds && isOwed(paid, this.#funds));
    const win = included ? fractionsOf(roundWinOf(paid)) : 0n;
    return max(0n, fractionsOf(this.#funds.balanceMinor) + this.#funds.carryFraction - win);
  }

  /** A game disables its button if the balance is below the stake, so a free stake counts as the lowest balance. */
  #tellBalance(): object {
    const { wallet } = this.#launched;
    [this.#toldMinor, this.#untoldMinor] = [this.#funds.balanceMinor, undefined];
    const fractions = max(this.#cashWithout(this.#paidEarly), fractionsOf(this.#grant?.stakeMinor ?? 0n));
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

const isOwed = ({ round }: PlayResponse, funds: Wallet | CasinoBalance | undefined) =>
  funds?.owed?.some((payment) => payment.round === round);

function fieldsOf(body: string): Fields {
  try {
    return Object(JSON.parse(body || "{}"));
  } catch {
    throw rejection("invalid", "the request is not JSON");
  }
}
