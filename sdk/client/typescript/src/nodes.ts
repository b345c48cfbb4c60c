import { within } from "./time.js";

export interface Node {
  readonly name: string;
  readonly region: string;
  /** Such as "https://eu.play.example:7443". */
  readonly url: string;
  /** Where it speaks WebTransport. */
  readonly streamURL?: string;
  /** SHA-256 of the certificate there, in hex, where no public authority has signed it. */
  readonly certificateHash?: string;
}

const regionMapLimitMS = 15_000;

/** Reads the cluster's nodes from whichever address names them first. It throws where none does within 15 s. */
export function regionMap(urls: readonly string[], signal?: AbortSignal): Promise<Node[]> {
  const read = async (url: string, over: AbortSignal): Promise<Node[]> => {
    const response = await fetch(new URL("/nodes.json", url), { signal: over });
    const { nodes } = await response.json();
    if (!Array.isArray(nodes) || nodes.length === 0) throw new Error(`${url} names no nodes`);
    return nodes;
  };
  return within(regionMapLimitMS, [signal], (over) => Promise.any(urls.map((url) => read(url, over))));
}

/** A node with what was seen of it. */
export interface Ranked extends Node {
  /** The best of its last probes; Infinity where none was answered. */
  roundTripMS: number;
  /** How often in a row another node had to answer for it, and until when it is asked last. */
  failures: number;
  leftUntilMS: number;
}

const surveyEveryMS = 300_000;
const warmEveryMS = 20_000;
const probesEach = 3;

/** Chooses whom to ask. It has no timer: a player who rests sends nothing. */
export class Nodes {
  /** The node that answered last. */
  inUse: Ranked | undefined;

  readonly #all: Ranked[];
  readonly #probe: (node: Node) => Promise<number>;
  readonly #now: () => number;
  #stay = new AbortController();
  #home: Ranked | undefined;
  /** The node that was clearly nearer than home in the last survey. */
  #rival: Ranked | undefined;
  #surveyAtMS = 0;
  #warmAtMS = 0;

  /** probe gives the time of one request that a node answers by itself, or Infinity. */
  constructor(nodes: readonly Node[], probe: (node: Node) => Promise<number>, now: () => number) {
    this.#all = nodes.map((node) => ({ ...node, roundTripMS: Infinity, failures: 0, leftUntilMS: 0 }));
    this.#probe = probe;
    this.#now = now;
  }

  /** Aborts when another node comes into use. */
  get moved(): AbortSignal {
    return this.#stay.signal;
  }

  /** Lists all nodes, the one to ask first and then its standby. In a round only a failure moves a player. */
  order(inRound: boolean): Ranked[] {
    const left = (node: Ranked) => Number(node.leftUntilMS > this.#now());
    const other = (node: Ranked) => Number(node !== (inRound ? this.inUse : this.#home));
    const [head, ...rest] = this.#nearestFirst().sort((a, b) => left(a) - left(b) || other(a) - other(b));
    const beside = (node: Ranked) => Number(node.region === head?.region);
    return head ? [head, ...rest.sort((a, b) => left(a) - left(b) || beside(a) - beside(b))] : [];
  }

  /** Notes who answered a call. Those asked before are left for 2 s, twice as long each time, a minute at most. */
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

  /** Measures all nodes, or keeps the standby's connection open, where that is due. */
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

  /** Home moves to a node that is below two thirds of its round trip and 10 ms better, twice in a row. */
  #chooseHome(): void {
    const [best] = this.#nearestFirst();
    if (!best || best.roundTripMS === Infinity) {
      this.#surveyAtMS = 0; // the player is offline: measure again soon
      return;
    }
    const homeMS = this.#home?.roundTripMS ?? Infinity;
    const better = best.roundTripMS < (homeMS * 2) / 3 && best.roundTripMS <= homeMS - 10;
    if (!this.#home || (better && this.#rival === best)) this.#home = best;
    this.#rival = better ? best : undefined;
  }

  #nearestFirst(): Ranked[] {
    return [...this.#all].sort((a, b) => a.roundTripMS - b.roundTripMS || 0);
  }
}
