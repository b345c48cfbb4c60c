import { call } from "./call.js";
import { type Node, Nodes } from "./nodes.js";
import { type Applied, applied, harmless, type NotApplied, type Options } from "./result.js";
import { type Game, procedures, type Wallet } from "./schema.js";
import { type Ask, Session } from "./session.js";
import { within } from "./time.js";
import { type Procedure, post, type RequestOf } from "./wire.js";

export interface PlayerConfig {
  /** The cluster's nodes. The first one is asked until they are measured. */
  readonly nodes: readonly Node[];
  readonly wallet: string;
  /** What the operator got from IssuePlayerToken. */
  readonly token: string;
  /** How long one request is repeated; 15,000 by default. */
  readonly budgetMS?: number;
  /** How long a node may be silent before the next one is asked as well; 500 by default. */
  readonly patienceMS?: number;
  readonly fetch?: typeof fetch;
}

const probeLimitMS = 3000;

/** One wallet's way into a cluster. It sends nothing before its first call. */
export class Player {
  readonly #config: PlayerConfig;
  readonly #nodes: Nodes;
  readonly #sessions = new Map<string, Session>();
  readonly #closed = new AbortController();
  #token: string;

  constructor(config: PlayerConfig) {
    if (config.nodes.length === 0) throw new TypeError("nodes is empty: name at least one");
    for (const { name, url } of config.nodes) {
      if (!url.startsWith("https://")) throw new TypeError(`the url of node ${name} must begin with https://`);
    }
    for (const key of ["budgetMS", "patienceMS"] as const) {
      if (!((config[key] ?? 1) > 0)) throw new TypeError(`${key} must be above 0`);
    }
    if (!crypto.subtle) throw new TypeError("seeds are checked only in a secure context: serve the page over HTTPS");
    this.#config = config;
    this.#token = config.token;
    this.#nodes = new Nodes(config.nodes, this.#probe, () => performance.now());
  }

  /** The name of the node that answered last. */
  get node(): string | undefined {
    return this.#nodes.inUse?.name;
  }

  /** Takes a new token, also for the calls that are under way. */
  renew(token: string): void {
    this.#token = token;
  }

  /** Reads the wallet with everything that was acknowledged before. */
  async wallet(options: Options = {}): Promise<Applied<Wallet> | NotApplied> {
    const read = await this.#ask("GetWallet", { wallet: this.#config.wallet }, options);
    return read.effect === "applied" ? applied(read.value.wallet) : harmless(read);
  }

  async games(options: Options = {}): Promise<Applied<Game[]> | NotApplied> {
    const read = await this.#ask("ListGames", {}, options);
    return read.effect === "applied" ? applied(read.value.games) : harmless(read);
  }

  /** Continues the wallet's session of a game, or opens one. A game has one Session, however often this is called. */
  async sit(game: string, options: Options = {}): Promise<Applied<Session> | NotApplied> {
    const session = this.#sessions.get(game) ?? new Session(this.#ask, this.#config.wallet, game);
    this.#sessions.set(game, session);
    return (await session.refresh(options)) ?? applied(session);
  }

  /** Ends all requests. Sessions stay open in the cluster. */
  close(): void {
    this.#closed.abort();
  }

  #inRound(): boolean {
    return [...this.#sessions.values()].some((session) => session.openRound);
  }

  readonly #ask: Ask = async (procedure, request, { signal, unsure = false, inRound = this.#inRound() }) => {
    const { budgetMS = 15_000, patienceMS = 500 } = this.#config;
    const { reads } = procedures[procedure];
    const send = (node: Node, limit: AbortSignal) => this.#post(node, procedure, request, limit);
    void this.#nodes.tend();
    const result = await within(budgetMS, [signal, this.#closed.signal], (budget) =>
      call(this.#nodes, { send, reads, unsure, inRound, patienceMS }, budget),
    );
    const undecided = result.effect === "unknown" || result.effect === "not_applied_retryable";
    if (undecided && (signal?.aborted || this.#closed.signal.aborted)) {
      return { effect: result.effect, code: "aborted", message: "the call was aborted", hint: "Repeat the same call." };
    }
    return result;
  };

  readonly #probe = (node: Node): Promise<number> =>
    within(probeLimitMS, [this.#closed.signal], async (limit) => {
      const beganMS = performance.now();
      const read = await this.#post(node, "GetWallet", { wallet: this.#config.wallet, stale: true }, limit);
      return read.effect === "unknown" ? Infinity : performance.now() - beganMS;
    });

  #post<P extends Procedure>(node: Node, procedure: P, request: RequestOf<P>, signal: AbortSignal) {
    return post({ fetch: this.#config.fetch ?? fetch, url: node.url, token: this.#token }, procedure, request, signal);
  }
}
