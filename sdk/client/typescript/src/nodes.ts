import { jitter, within } from "./time.js";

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
  /** The duration of the fastest call since those probes. */
  fastestMS?: number;
  /** A fixed random number. Among equally near nodes, the player prefers the one with the lowest. */
  readonly rank: number;
  /** If set, this node is tried last because that node failed. It is this node or another one in its region. */
  suspect?: Ranked | undefined;
  /** The number of failovers and failed probes since this node last completed a call. */
  failures: number;
  probeAtMS: number;
  probing?: boolean;
}

/**
 * Returns the duration of a read, or Infinity if it fails. A node serves a stale read alone, whereas any other read
 * shows that it also reaches the wallet's leader.
 */
type Probe = (node: Node, stale: boolean) => Promise<number>;

const surveyEveryMS = 300_000;
const warmEveryMS = 20_000;
const probesEach = 3;
/** Nodes whose round-trip times differ by less than this count as equally near. */
const minGainMS = 10;
/** Credit is counted in tenths of a hedge, and a player can save up for two hedges. */
const hedgeCost = 10;
const maxCredit = 2 * hedgeCost;

/** Selects the node for each request. It uses no timers, so an idle player sends no traffic. */
export class Nodes {
  /** The node that responded most recently. */
  inUse: Ranked | undefined;

  readonly #all: Ranked[];
  readonly #probe: Probe;
  readonly #now: () => number;
  #stay = new AbortController();
  #home: Ranked | undefined;
  /** The node that was clearly faster than the preferred node, #home, in the last measurement. */
  #rival: Ranked | undefined;
  #leader: Ranked | undefined;
  #surveyAtMS = 0;
  #credit = maxCredit;

  constructor(nodes: readonly Node[], probe: Probe, now: () => number) {
    this.#all = nodes.map((node) => ({
      ...node,
      roundTripMS: Infinity,
      rank: Math.random(),
      failures: 0,
      probeAtMS: 0,
    }));
    this.#probe = probe;
    this.#now = now;
  }

  /** A signal that aborts when the player switches to another node. */
  get moved(): AbortSignal {
    return this.#stay.signal;
  }

  /**
   * Returns all nodes in the order in which to try them. During a round, the player switches nodes only after a
   * failure.
   */
  order(inRound: boolean): Ranked[] {
    return [...new Set([...this.connected(inRound), ...this.#bestFirst()])];
  }

  /**
   * Returns the node to use and its standbys, which are the best nodes of up to two other regions. If no other region
   * is reachable, the next best node is a standby too.
   */
  connected(inRound: boolean): Ranked[] {
    const all = this.#bestFirst(this.#nearLeader() ?? this.#home, inRound ? this.inUse : undefined);
    const best = all.filter((node) => node === all.find((other) => other.region === node.region)).slice(0, 3);
    const reachable = best.some((node, i) => i > 0 && (!node.suspect || node.roundTripMS < Infinity));
    return reachable ? best : [...new Set([...all.slice(0, 2), ...best])];
  }

  /** Pays for a hedge, and reports whether the budget allowed it. */
  spend(): boolean {
    if (this.#credit < hedgeCost) return false;
    this.#credit -= hedgeCost;
    return true;
  }

  /** Adds a number of hedges, which may be a fraction, to the budget. */
  earn(hedges: number): void {
    this.#credit = Math.min(this.#credit + hedges * hedgeCost, maxCredit);
  }

  /**
   * Records which node responded to a call, and which ones failed before it. Their whole regions become suspect, so
   * that the player does not wait for each node of a lost region in turn.
   */
  answered(node: Ranked, failed: readonly Ranked[]): void {
    for (const suspect of failed) {
      if (suspect.suspect !== suspect) this.#backOff(suspect);
      for (const other of this.#all) {
        if (other.region === suspect.region && other.region !== node.region) other.suspect ??= suspect;
      }
    }
    this.#trust(node);
    node.failures = 0;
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
    if (!leader || !home || leader.region !== home.region || leader.suspect) return undefined;
    return leader.roundTripMS - home.roundTripMS < minGainMS ? leader : undefined;
  }

  /**
   * Sends the probes that are due. They measure all nodes, recheck suspect ones, and keep HTTPS connections open.
   * The node in use needs that only if its calls use a stream.
   */
  async tend(onStream: boolean): Promise<void> {
    const survey = this.#all.length > 1 && this.#now() >= this.#surveyAtMS;
    if (survey) this.#surveyAtMS = this.#now() + jitter(surveyEveryMS);
    const warm = this.connected(true).slice(onStream ? 0 : 1);
    const due = this.#all.filter((node) => {
      if (node.probing) return false;
      if (!node.suspect) return survey || (warm.includes(node) && this.#now() >= node.probeAtMS);
      // A node that may be merely slow is no reason to connect to the others in its region.
      return (node.suspect === node || node.suspect.roundTripMS === Infinity) && this.#now() >= node.probeAtMS;
    });
    await Promise.all(due.map((node) => this.#check(node, survey)));
    if (survey) this.#chooseHome();
    // This move leads only to a lower rank, so noisy measurements cannot reverse it.
    const home = this.#home;
    const best = this.#bestFirst().find((node) => node.region === home?.region);
    if (home && best && !home.suspect && best.rank < home.rank) this.#home = best;
  }

  async #check(node: Ranked, survey: boolean): Promise<void> {
    node.probing = true;
    node.probeAtMS = this.#now() + jitter(warmEveryMS);
    const { suspect } = node;
    let tookMS = await this.#probe(node, !suspect);
    if (tookMS === Infinity) {
      node.roundTripMS = tookMS;
      this.#backOff(node);
    } else {
      if (survey || node.roundTripMS === Infinity) {
        node.roundTripMS = tookMS;
        node.fastestMS = Infinity;
        for (let i = 1; i < probesEach && tookMS < Infinity; i++) {
          tookMS = await this.#probe(node, true);
          node.roundTripMS = Math.min(node.roundTripMS, tookMS);
        }
      }
      if (suspect) this.#trust(node);
    }
    node.probing = false;
  }

  /** Avoids a node until a recheck succeeds. The delay before a recheck doubles from 2 s to one minute. */
  #backOff(node: Ranked): void {
    node.suspect = node;
    node.probeAtMS = this.#now() + jitter(Math.min(2000 * 2 ** node.failures++, 60_000));
  }

  #trust(node: Ranked): void {
    for (const other of this.#all) {
      if (other === node || other.suspect === node) other.suspect = undefined;
    }
  }

  /**
   * Changes the preferred node if another one is a third faster and at least 10 ms faster in two consecutive
   * measurements.
   */
  #chooseHome(): void {
    const [best] = this.#nearestFirst();
    if (!best || best.roundTripMS === Infinity) {
      this.#surveyAtMS = this.#now() + jitter(warmEveryMS); // the player is offline: measure again soon
      return;
    }
    const homeMS = this.#home?.roundTripMS ?? Infinity;
    const better = best.roundTripMS < (homeMS * 2) / 3 && best.roundTripMS <= homeMS - minGainMS;
    if (!this.#home || (better && this.#rival === best)) this.#home = best;
    this.#rival = better ? best : undefined;
  }

  /**
   * Puts the preferred nodes first, in reverse order, and suspect nodes last. A node that failed precedes the rest of
   * its region, because it may still have a connection.
   */
  #bestFirst(...preferred: (Ranked | undefined)[]): Ranked[] {
    const place = (node: Ranked) => (node.suspect ? (node.suspect === node ? 1 : 2) : 0);
    return this.#nearestFirst().sort((a, b) => place(a) - place(b) || preferred.indexOf(b) - preferred.indexOf(a));
  }

  /** Sorts the nodes by their round-trip times, and each group of equally near nodes by rank. */
  #nearestFirst(): Ranked[] {
    const all = [...this.#all].sort((a, b) => a.roundTripMS - b.roundTripMS || 0);
    const group = (node: Ranked) =>
      all.findIndex(
        (other) => other === node || (other.region === node.region && node.roundTripMS - other.roundTripMS < minGainMS),
      );
    return [...all].sort((a, b) => group(a) - group(b) || a.rank - b.rank);
  }
}
