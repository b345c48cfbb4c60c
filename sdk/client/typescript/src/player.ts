import { busyCodes, call } from "./call.js";
import { type Node, Nodes } from "./nodes.js";
import { encode } from "./protobuf.js";
import { type Applied, applied, asNotApplied, type Failure, type NotApplied, type Options, refusal } from "./result.js";
import { type RoundRecord, readRoundRecord } from "./round.js";
import {
  type Game,
  type GetJackpotsResponse,
  type ListPlayerRoundsResponse,
  procedures,
  type Wallet,
  type WalletChange,
} from "./schema.js";
import { type Ask, Session } from "./session.js";
import { Stream } from "./stream.js";
import { first, jitter, within } from "./time.js";
import { checkStep, fromFrame, noAnswer, type Procedure, post, type RequestOf } from "./wire.js";

export interface PlayerConfig {
  /** The cluster's nodes. The first one is used until their latencies have been measured. */
  readonly nodes: readonly Node[];
  readonly wallet: string;
  /** The player's token, which the operator obtains from IssuePlayerToken. */
  readonly token: string;
  /** How long a request is retried. The default is 15,000. */
  readonly budgetMS?: number;
  /** How long to wait for a response before also sending the request to the next node. The default is 500. */
  readonly patienceMS?: number;
  readonly fetch?: typeof fetch;
}

/** This exceeds the 4 s for which a busy node queues a handshake, because aborting a fetch can discard its handshake. */
const probeLimitMS = 10_000;
/** If there is no healthy standby to hedge to, a request on the stream is retried over HTTPS after this time. */
const streamLimitMS = 1000;
const jackpotsLimitMS = 3000;
const reopenAfterMS = 10_000;
/** How much longer a response can take if the node has to call a casino's wallet. */
const casinoLimitMS = 4000;
/** The timeout of a watch request. A node responds within 20 s even if nothing has changed. */
const watchLimitMS = 30_000;

/** A client for one wallet. It sends nothing until its first call. */
export class Player {
  readonly #config: PlayerConfig;
  readonly #nodes: Nodes;
  readonly #sessions = new Map<string, Session>();
  readonly #closed = new AbortController();
  #token: string;
  #stream: Stream | undefined;
  #reopenAtMS = 0;
  /** The number of consecutive streams that did not open. A browser does not tell whether the node was full. */
  #refusals = 0;
  /** How long the last call of each kind took that waited for the casino. It is set once the wallet is known to be seamless. */
  #casinoMS: Partial<Record<Procedure, number>> | undefined;

  constructor(config: PlayerConfig) {
    if (config.nodes.length === 0) throw new TypeError("nodes is empty: specify at least one node");
    for (const { name, url } of config.nodes) {
      if (!/^(https:\/\/|http:\/\/127\.0\.0\.1:\d+(\/|$))/.test(url))
        throw new TypeError(`the url of node ${name} must begin with https://`);
    }
    for (const key of ["budgetMS", "patienceMS"] as const) {
      if (!((config[key] ?? 1) > 0)) throw new TypeError(`${key} must be above 0`);
    }
    if (!crypto.subtle) throw new TypeError("seeds are checked only in a secure context: serve the page over HTTPS");
    this.#config = config;
    this.#token = config.token;
    this.#nodes = new Nodes(config.nodes, this.#probe, () => performance.now());
  }

  /** The name of the node that responded most recently. */
  get node(): string | undefined {
    return this.#nodes.inUse?.name;
  }

  /** The transport that the next request to that node will use. */
  get transport(): "webtransport" | "https" {
    return this.#streamTo(this.#nodes.inUse) ? "webtransport" : "https";
  }

  /** Replaces the token. Retries of calls in progress also use the new token. */
  renew(token: string): void {
    this.#token = token;
  }

  /** Reads the wallet. The result includes every operation that was acknowledged before the call. */
  async wallet(options: Options = {}): Promise<Applied<Wallet> | NotApplied> {
    const read = await this.#ask("GetWallet", { wallet: this.#config.wallet }, options);
    return read.effect === "applied" ? applied(read.value.wallet) : asNotApplied(read);
  }

  async games(options: Options = {}): Promise<Applied<Game[]> | NotApplied> {
    const read = await this.#ask("ListGames", {}, options);
    return read.effect === "applied" ? applied(read.value.games) : asNotApplied(read);
  }

  /** Downloads a game's module. The game must be listed in the node's `browser.open_games`. */
  async module(digest: string, options: Options = {}): Promise<Applied<Uint8Array> | NotApplied> {
    const read = await this.#ask("GetModule", { digest }, options);
    return read.effect === "applied" ? applied(read.value.wasm) : asNotApplied(read);
  }

  /** Returns the rules of a module's release as JSON, or "" if it has none. `loadRules` parses them. */
  async rules(digest: string, language: string, options: Options = {}): Promise<Applied<string> | NotApplied> {
    const read = await this.#ask("GetRules", { digest, language }, options);
    return read.effect === "applied" ? applied(read.value.rulesJson) : asNotApplied(read);
  }

  /** Returns the operator's language files for a language as JSON, in the order in which to look a text up. */
  async languageFiles(language: string, options: Options = {}): Promise<Applied<string[]> | NotApplied> {
    const read = await this.#ask("GetRules", { language, pageTexts: true }, options);
    return read.effect === "applied" ? applied(read.value.languageFiles) : asNotApplied(read);
  }

  /** Reads the pots. A display must not steer failovers, so it asks each connected node at most once. `Pots` repeats it. */
  async jackpots(
    filter: RequestOf<"GetJackpots"> = {},
    { signal }: Options = {},
  ): Promise<Applied<GetJackpotsResponse> | NotApplied> {
    const signals = [signal, this.#closed.signal];
    let failure: Failure = noAnswer("no node responded in time");
    for (const node of this.#nodes.connected(true)) {
      const read = await within(jackpotsLimitMS, signals, (limit) => this.#post(node, "GetJackpots", filter, limit));
      if (read.effect === "applied") return read;
      if (signals.some((s) => s?.aborted)) return refusal("aborted", "the call was aborted", "Retry the same call.");
      failure = read;
      if (read.effect === "not_applied" || busyCodes.includes(read.code)) break;
    }
    return asNotApplied(failure);
  }

  /** Returns one page of the wallet's rounds in a game. `RoundHistory` joins the pages. */
  async rounds(
    game: string,
    cursor = "",
    options: Options = {},
  ): Promise<Applied<ListPlayerRoundsResponse> | NotApplied> {
    const read = await this.#ask("ListPlayerRounds", { wallet: this.#config.wallet, game, cursor }, options);
    return read.effect === "applied" ? read : asNotApplied(read);
  }

  /** Returns one of the wallet's rounds with all its steps, and the rules in a language. A demo has none. */
  round(round: string, language: string, options: Options = {}): Promise<Applied<RoundRecord> | NotApplied> {
    return readRoundRecord((cursor) => this.#ask("GetLinkedRound", { round, language, cursor }, options));
  }

  /** Returns the text of a closed round's proof file. It holds the seed only if the round's session is closed. */
  async proof(round: string, options: Options = {}): Promise<Applied<string> | NotApplied> {
    const read = await this.#ask("ProveRound", { wallet: this.#config.wallet, round }, options);
    return read.effect === "applied" ? applied(read.value.proofJson) : asNotApplied(read);
  }

  /**
   * Yields each wallet operation after the walletSeq `afterSeq`, exactly once and in order. It stops if the
   * signal aborts or a node rejects the request.
   */
  async *changes(afterSeq: bigint, { signal }: Options = {}): AsyncGenerator<Applied<WalletChange> | NotApplied> {
    const ended = () => signal?.aborted || this.#closed.signal.aborted;
    for (let { moved } = this.#nodes, turn = 0, failures = 0; !ended();) {
      // Keep watching at a responsive node until play switches nodes. Then abort the watch immediately, because a
      // frozen node would never complete it.
      if (moved.aborted) [moved, turn, failures] = [this.#nodes.moved, 0, 0];
      const order = this.#nodes.order(true);
      const node = order[turn % order.length] as Node;
      const request = { wallet: this.#config.wallet, afterSeq };
      const read = await within(watchLimitMS, [signal, this.#closed.signal, moved], async (limit) => {
        if (failures > 0) await first([], jitter(Math.min(250 * failures, 5000)), limit);
        return this.#send(node, "WatchWallet", request, limit);
      });
      const casinoFailed = read.effect === "not_applied" && /^casino_(unavailable|refused)$/.test(read.code);
      if (read.effect === "not_applied" && !casinoFailed) return yield read;
      failures = read.effect === "applied" ? 0 : failures + 1;
      if (failures > 0) turn++;
      // A busy node is no reason to connect to one that is not a standby.
      if (read.effect !== "applied" && busyCodes.includes(read.code)) turn %= this.#nodes.connected(true).length;
      for (const change of read.effect === "applied" ? read.value.changes : []) {
        if (ended()) return;
        afterSeq = change.walletSeq;
        yield applied(change);
      }
    }
  }

  /** Resumes the wallet's session in a game, or opens one. Repeated calls for a game return the same Session. */
  async sit(game: string, options: Options = {}): Promise<Applied<Session> | NotApplied> {
    const session = this.#sessions.get(game) ?? new Session(this.#ask, this.#config.wallet, game);
    this.#sessions.set(game, session);
    return (await session.refresh(options)) ?? applied(session);
  }

  /** Aborts all requests. Sessions stay open in the cluster. */
  close(): void {
    this.#closed.abort();
    this.#stream?.close();
  }

  #inRound(): boolean {
    return [...this.#sessions.values()].some((session) => session.openRound);
  }

  readonly #ask: Ask = async (procedure, request, { signal, unsure = false, inRound = this.#inRound() }) => {
    const { budgetMS = 15_000, patienceMS: usualMS = 500 } = this.#config;
    // A slow casino is no reason to fail over, because every node would have to wait for it.
    const casinoMS = procedure === "GetWallet" || "stakeMinor" in request ? this.#casinoMS : undefined;
    const patienceMS = usualMS + Math.min(casinoMS?.[procedure] ?? 0, casinoLimitMS);
    const hasStandby = this.#nodes.connected(inRound).some((node, i) => i > 0 && !node.suspect);
    const onStreamMS = hasStandby ? Infinity : Math.max(streamLimitMS + (casinoMS ? casinoLimitMS : 0), patienceMS);
    const { reads } = procedures[procedure];
    // Only the first attempt uses the stream, so a network that drops UDP causes only one timeout.
    let attempts = 0;
    const attempt = async (node: Node, limit: AbortSignal) => {
      const stream = attempts++ === 0 && procedures[procedure].frame ? this.#streamTo(node) : undefined;
      if (!stream) return this.#post(node, procedure, request, limit);
      const answer = await within(onStreamMS, [limit], (soon) => this.#send(node, procedure, request, soon));
      if (answer.effect === "unknown" && answer.code === "no_answer" && !signal?.aborted) {
        const read = encode("GetWalletRequest", { wallet: this.#config.wallet, stale: true });
        stream.pause(procedures.GetWallet.frame, read ?? []);
      }
      return answer;
    };
    const send = async (node: Node, limit: AbortSignal) => {
      const beganMS = performance.now();
      const result = await attempt(node, limit);
      if (casinoMS && result.effect === "applied") casinoMS[procedure] = performance.now() - beganMS;
      return result;
    };
    if (!this.#stream) this.#openStream();
    void this.#nodes.tend(this.transport === "webtransport");
    const beganMS = performance.now();
    const result = await within(budgetMS, [signal, this.#closed.signal], (budget) =>
      call(this.#nodes, { send, reads, unsure, inRound, patienceMS }, budget),
    );
    // A node that is slow should not get a handshake as well.
    if (performance.now() - beganMS < patienceMS) this.#openStream();
    if (result.effect === "applied" && (result.value as { wallet?: Wallet }).wallet?.seamless) this.#casinoMS ??= {};
    const undecided = result.effect === "unknown" || result.effect === "not_applied_retryable";
    if (undecided && (signal?.aborted || this.#closed.signal.aborted)) {
      return { effect: result.effect, code: "aborted", message: "the call was aborted", hint: "Retry the same call." };
    }
    return result;
  };

  readonly #probe = (node: Node, stale: boolean): Promise<number> =>
    within(probeLimitMS, [this.#closed.signal], async (limit) => {
      const beganMS = performance.now();
      const read = await this.#post(node, "GetWallet", { wallet: this.#config.wallet, stale }, limit);
      const cutOff = !stale && read.effect === "not_applied_retryable" && !busyCodes.includes(read.code);
      const failed = read.effect === "unknown" || cutOff;
      return failed ? Infinity : performance.now() - beganMS;
    });

  /** Opens a stream to the current node in the background, if one is needed. Requests do not wait for it. */
  #openStream(): void {
    const node = this.#nodes.inUse ?? this.#nodes.order(false)[0];
    if (!node?.streamURL || !globalThis.WebTransport || this.#closed.signal.aborted) return;
    const old = this.#stream;
    const pauseMS = old?.welcomed ? 0 : reopenAfterMS * (2 ** Math.min(this.#refusals, 4) - 1);
    if (
      old?.node === node &&
      old.token === this.#token &&
      (old.state !== "ended" || performance.now() < this.#reopenAtMS + pauseMS)
    )
      return;
    // Keep the stream during a detour, unless a probe has confirmed that its node is unreachable.
    if (old && old.node !== node && old.state !== "ended" && old.node.roundTripMS < Infinity) {
      if (old.node.suspect || node !== this.#nodes.order(false)[0]) return;
    }
    old?.close();
    this.#refusals = old && !old.welcomed ? this.#refusals + 1 : 0;
    this.#stream = new Stream(node, this.#token);
    this.#reopenAtMS = performance.now() + jitter(reopenAfterMS);
  }

  #streamTo(node: Node | undefined): Stream | undefined {
    const stream = this.#stream;
    return stream?.state === "open" && stream.node === node && stream.token === this.#token ? stream : undefined;
  }

  async #send<P extends Procedure>(node: Node, procedure: P, request: RequestOf<P>, signal: AbortSignal) {
    const stream = this.#streamTo(node);
    const body = stream && encode(`${procedure}Request`, request);
    if (!body) return this.#post(node, procedure, request, signal);
    return checkStep(request, fromFrame(procedure, await stream.ask(procedures[procedure].frame, body, signal)));
  }

  async #post<P extends Procedure>(node: Node, procedure: P, request: RequestOf<P>, signal: AbortSignal) {
    const to = { fetch: this.#config.fetch ?? fetch, url: node.url, token: this.#token };
    return checkStep(request, await post(to, procedure, request, signal));
  }
}
