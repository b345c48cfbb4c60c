import { copiesOf, remember } from "../../../sdk/client/typescript/src/memory";

/** How far the player has got with the notices of one game. The fields have ids of rounds or grants. */
interface Marks {
  /** The last round whose jackpot or unusual end the player has seen. */
  announced: string;
  /** A round that ended without this page, until the player has confirmed that. */
  missed: string;
  /** The grant whose terms the player has accepted, until they have seen its total. */
  begun: string;
  /** The last few grants whose totals they have seen, and those that they have kept for later. */
  totalled: string[];
  postponed: string[];
}

/** Lets a reload repeat the notices that the player has not confirmed, and no others. */
export class Seen {
  marks: Partial<Marks>;
  readonly #key: string;

  constructor(wallet: string, game: string) {
    this.#key = `seen.${wallet}.${game}`;
    this.marks = copiesOf<Marks>(this.#key)[0] ?? {};
  }

  /** A further grant ends a postponement for good, or it could expire before the player has seen its terms. */
  postpones(grants: readonly { grantId: string }[]): boolean {
    const { postponed = [] } = this.marks;
    const holds = grants.length > 0 && grants.every(({ grantId }) => postponed.includes(grantId));
    if (!holds && postponed.length > 0) this.mark({ postponed: [] });
    return holds;
  }

  mark(change: Partial<Marks>): void {
    this.marks = { ...this.marks, ...change };
    remember(this.#key, { ...copiesOf<Marks>(this.#key)[0], ...change });
  }
}
