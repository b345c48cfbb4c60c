import { copiesOf, forgetsLaunches, frameCopyOf, remember } from "../memory.js";
import { modesAt, stakesOf } from "../page/bets.js";
import type { Game } from "../schema.js";
import type { Session } from "../session.js";

export interface Selected {
  readonly mode: string;
  readonly stakeMinor: bigint;
}

/** A selection in the browser's storage. */
interface Kept {
  mode: string;
  stake: string;
  after: number;
}

const lower = (a: bigint, b: bigint) => (a < b ? a : b);
const higher = (a: bigint, b: bigint) => (a < b ? b : a);
const numberOf = (round = "") => Number(round.split("-").at(-1));

/** The stake and mode of the next paid round. Only `select` raises the stake, even across reloads and devices. */
export class Selection {
  readonly #game: Game;
  readonly #session: Session;
  readonly #key: string;
  #selected: Selected = { mode: "", stakeMinor: 0n };
  /** The number of the latest round at the time of the player's choice. A later round can lower the stake. */
  #after: number;

  constructor(game: Game, session: Session) {
    this.#game = game;
    this.#session = session;
    this.#key = `stake.${session.wallet}.${game.id}`;
    const { openRound, recentRounds, rules } = session;
    // Another window or device may have a higher stake than this page has shown, so the lowest one counts.
    const kept = copiesOf<Kept>(this.#key).filter(({ stake }) => /^[1-9]\d*$/.test(String(stake)));
    const stakes = kept.map(({ stake = "" }) => BigInt(stake));
    const latest = numberOf(this.#latest?.round);
    const unplayed = kept.length > 0 && kept.every(({ after }) => after === latest);
    const paid = [openRound, ...(recentRounds ?? [])].find((round) => round?.stakeMinor && !round.grantId);
    if (paid?.stakeMinor && !unplayed) stakes.push(paid.stakeMinor);
    // The default is only for a player who is known to be new to the game.
    const { defaultMinor, levelsMinor } = stakesOf(game, rules);
    const fallbackMinor = recentRounds?.length === 0 ? defaultMinor : (levelsMinor[0] ?? 0n);
    // Before a new launch, the player may have lowered the stake on another device, or here without a trace.
    const roundsUnknown = !paid && !recentRounds;
    if (!frameCopyOf(this.#key) && (roundsUnknown || forgetsLaunches())) stakes.push(levelsMinor[0] ?? 0n);
    const mode = kept.every((copy) => copy.mode === kept[0]?.mode) ? (kept[0]?.mode ?? "") : "";
    this.#after = unplayed ? latest : 0;
    this.#keep({ mode, stakeMinor: stakes.reduce(lower, stakes[0] ?? fallbackMinor) });
  }

  /**
   * The selection, which follows a cheaper round or stricter rules down, and does not return. If the rules allow only
   * higher stakes, it stays, so that the bet is refused until the player chooses one of them.
   */
  get current(): Selected {
    const { rules } = this.#session;
    const { defaultMinor, levelsMinor } = stakesOf(this.#game, rules);
    const latest = this.#latest;
    let { mode, stakeMinor } = this.#selected;
    stakeMinor ||= defaultMinor;
    if (latest?.stakeMinor && numberOf(latest.round) > this.#after) {
      // A grant's stake need not be a bet level.
      const [leastMinor = 0n] = latest.grantId ? levelsMinor : [];
      stakeMinor = lower(stakeMinor, higher(latest.stakeMinor, leastMinor));
      if (latest.grantId) mode = "";
    }
    stakeMinor = levelsMinor.filter((level) => level <= stakeMinor).at(-1) ?? stakeMinor;
    if (!modesAt(this.#game, rules, stakeMinor).some(({ name }) => name === mode)) mode = "";
    if (mode !== this.#selected.mode || stakeMinor !== this.#selected.stakeMinor) this.#keep({ mode, stakeMinor });
    return this.#selected;
  }

  select({ mode = this.current.mode, stakeMinor = this.current.stakeMinor }: Partial<Selected>): void {
    this.#after = numberOf(this.#latest?.round);
    this.#keep({ mode, stakeMinor });
  }

  /** A round that this page has finished needs its stake only if it was free. */
  get #latest(): { round: string; stakeMinor?: bigint | undefined; grantId?: string | undefined } | undefined {
    const { openRound, last, recentRounds } = this.#session;
    return openRound ?? (last ? { round: last.round, ...last.freeRound } : recentRounds?.[0]);
  }

  #keep(selected: Selected): void {
    this.#selected = selected;
    remember<Kept>(this.#key, { mode: selected.mode, stake: String(selected.stakeMinor), after: this.#after });
  }
}
