import { within } from "./time.js";

export interface Node {
  readonly name: string;
  readonly region: string;
  /** The node's base URL, such as "https://eu.play.example:7443". */
  readonly url: string;
  /** The URL of the node's WebTransport endpoint. */
  readonly streamURL?: string;
  /** The hex SHA-256 of that endpoint's certificate. It is needed only if no public CA signed the certificate. */
  readonly certificateHash?: string;
}

const regionMapLimitMS = 15_000;

/**
 * Requests the cluster's node list from all URLs and returns the first valid response. It throws if there is
 * none within 15 s.
 */
export function regionMap(urls: readonly string[], signal?: AbortSignal): Promise<Node[]> {
  const read = async (url: string, over: AbortSignal): Promise<Node[]> => {
    const response = await fetch(new URL("/nodes.json", url), { signal: over });
    const { nodes } = await response.json();
    if (!Array.isArray(nodes) || nodes.length === 0) throw new Error(`${url} returned no nodes`);
    return nodes;
  };
  return within(regionMapLimitMS, [signal], (over) => Promise.any(urls.map((url) => read(url, over))));
}

/** A node with its measured latency and health. */
export interface Ranked extends Node {
  /** The lowest round-trip time of the latest probes, or Infinity if none got a response. */
  roundTripMS: number;
  /** The number of consecutive failovers away from this node, and the time until which it is tried last. */
  failures: number;
  leftUntilMS: number;
}

const surveyEveryMS = 300_000;
const warmEveryMS = 20_000;
const probesEach = 3;
/** Nodes whose round-trip times differ by less than this count as equally near. */
const minGainMS = 10;

/** Selects the node for each request. It uses no timers, so an idle player sends no traffic. */
export class Nodes {
  /** The node that responded most recently. */
  inUse: Ranked | undefined;

  readonly #all: Ranked[];
  readonly #probe: (node: Node) => Promise<number>;
  readonly #now: () => number;
  #stay = new AbortController();
  #home: Ranked | undefined;
  /** The node that was clearly faster than the preferred node, #home, in the last measurement. */
  #rival: Ranked | undefined;
  #leader: Ranked | undefined;
  #surveyAtMS = 0;
  #warmAtMS = 0;

  /** `probe` returns the duration of a request that the node serves locally, or Infinity if it gets no response. */
  constructor(nodes: readonly Node[], probe: (node: Node) => Promise<number>, now: () => number) {
    this.#all = nodes.map((node) => ({ ...node, roundTripMS: Infinity, failures: 0, leftUntilMS: 0 }));
    this.#probe = probe;
    this.#now = now;
  }

  /** A signal that aborts when the player switches to another node. */
  get moved(): AbortSignal {
    return this.#stay.signal;
  }

  /**
   * Returns all nodes in the order in which to try them. The second is the standby. During a round, the
   * player switches nodes only after a failure.
   */
  order(inRound: boolean): Ranked[] {
    const left = (node: Ranked) => Number(node.leftUntilMS > this.#now());
    const preferred = inRound ? this.inUse : (this.#nearLeader() ?? this.#home);
    const other = (node: Ranked) => Number(node !== preferred);
    const [head, ...rest] = this.#nearestFirst().sort((a, b) => left(a) - left(b) || other(a) - other(b));
    const beside = (node: Ranked) => Number(node.region === head?.region);
    return head ? [head, ...rest.sort((a, b) => left(a) - left(b) || beside(a) - beside(b))] : [];
  }

  /**
   * Records which node responded to a call. The nodes that were tried before it get a backoff of 2 s, which
   * doubles with each failure up to one minute.
   */
  answered(node: Ranked, askedBefore: readonly Ranked[]): void {
    for (const other of askedBefore) {
      other.leftUntilMS = this.#now() + Math.min(2000 * 2 ** other.failures++, 60_000);
    }
    node.failures = node.leftUntilMS = 0;
    if (node === this.inUse) return;
    this.inUse = node;
    this.#stay.abort();
    this.#stay = new AbortController();
  }

  /** Records the node that committed the player's last operation. */
  ledBy(name: string): void {
    this.#leader = this.#all.find((node) => node.name === name);
  }

  /** Returns the wallet's leader if it is in the preferred node's region and as near, which saves forwarding. */
  #nearLeader(): Ranked | undefined {
    const [leader, home] = [this.#leader, this.#home];
    if (!leader || !home || leader.region !== home.region || leader.leftUntilMS > this.#now()) return undefined;
    return leader.roundTripMS - home.roundTripMS < minGainMS ? leader : undefined;
  }

  /** Runs the periodic work that is due: measuring all nodes, or keeping the standby's connection open. */
  async tend(): Promise<void> {
    if (this.#all.length < 2 || this.#now() < this.#warmAtMS) return;
    this.#warmAtMS = this.#now() + warmEveryMS;
    if (this.#now() >= this.#surveyAtMS) {
      this.#surveyAtMS = this.#now() + surveyEveryMS;
      await Promise.all(this.#all.map((node) => this.#measure(node)));
      this.#chooseHome();
      return;
    }
    const standby = this.order(true)[1];
    if (standby) await this.#probe(standby);
  }

  async #measure(node: Ranked): Promise<void> {
    for (let i = 0; i < probesEach; i++) {
      const tookMS = await this.#probe(node);
      node.roundTripMS = i === 0 ? tookMS : Math.min(node.roundTripMS, tookMS);
      if (tookMS === Infinity) return;
    }
  }

  /**
   * Changes the preferred node if another one is a third faster and at least 10 ms faster in two consecutive
   * measurements.
   */
  #chooseHome(): void {
    const [best] = this.#nearestFirst();
    if (!best || best.roundTripMS === Infinity) {
      this.#surveyAtMS = 0; // the player is offline: measure again soon
      return;
    }
    const homeMS = this.#home?.roundTripMS ?? Infinity;
    const better = best.roundTripMS < (homeMS * 2) / 3 && best.roundTripMS <= homeMS - minGainMS;
    if (!this.#home || (better && this.#rival === best)) this.#home = best;
    this.#rival = better ? best : undefined;
  }

  #nearestFirst(): Ranked[] {
    return [...this.#all].sort((a, b) => a.roundTripMS - b.roundTripMS || 0);
  }
}
