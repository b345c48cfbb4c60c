import { call } from "../call.js";
import { Nodes } from "../nodes.js";
import type { PlayerConfig } from "../player.js";
import { type Applied, applied, asNotApplied, type NotApplied } from "../result.js";
import type { GameAccess } from "../schema.js";
import { Stopwatch } from "../stopwatch.js";
import { first, within } from "../time.js";
import { post } from "../wire.js";
import { type Saved, save } from "./saved.js";

/** Timers stop while a device sleeps, so the clock is checked at this interval instead of with one long timer. */
const checkEveryMS = 5000;

/** Obtains the token of a launch and keeps it valid. */
export class Access {
  onToken: (token: string) => void = () => {};
  /** The latest response to `obtain`. */
  latest: GameAccess | undefined;

  readonly #config: Omit<PlayerConfig, "wallet" | "token">;
  readonly #nodes: Nodes;
  readonly #closed = new AbortController();
  #saved: Saved;
  #tokenAge = new Stopwatch();
  #renewAfterMS = 0;

  constructor(config: Omit<PlayerConfig, "wallet" | "token">, saved: Saved) {
    this.#config = config;
    this.#nodes = new Nodes(
      config.nodes,
      async () => Infinity,
      () => performance.now(),
    );
    this.#saved = saved;
  }

  /** Redeems the launch code, or renews the token if there already is one. */
  async obtain(signal?: AbortSignal): Promise<Applied<GameAccess> | NotApplied> {
    const { budgetMS = 15_000, patienceMS = 500, fetch = globalThis.fetch } = this.#config;
    const { code, key, token } = this.#saved;
    const send = ({ url }: { url: string }, limit: AbortSignal) =>
      token
        ? post({ fetch, url, token }, "Renew", {}, limit)
        : post({ fetch, url, token: code }, "Redeem", { key }, limit);
    const result = await within(budgetMS, [signal, this.#closed.signal], (budget) =>
      call(this.#nodes, { send, reads: true, unsure: false, inRound: true, patienceMS }, budget),
    );
    if (result.effect !== "applied") return asNotApplied(result);
    const { access } = result.value;
    this.#tokenAge = new Stopwatch();
    this.#renewAfterMS = access.expiresInMs < access.endsInMs ? Number(access.expiresInMs) / 2 : Infinity;
    this.#saved = { ...this.#saved, token: access.token, lobbyURL: access.lobbyUrl };
    save(this.#saved);
    this.latest = access;
    this.onToken(access.token);
    return applied(access);
  }

  /** Renews the token halfway through each lifetime, until the launch ends or a node rejects the token. */
  async keepRenewing(): Promise<void> {
    const { signal } = this.#closed;
    while (!signal.aborted && this.#renewAfterMS < Infinity) {
      const due = this.#tokenAge.elapsedMS >= this.#renewAfterMS;
      if (due && (await this.obtain()).effect === "not_applied") return;
      await first([], checkEveryMS, signal);
    }
  }

  close(): void {
    this.#closed.abort();
  }
}
