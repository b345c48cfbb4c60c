import { copiesOf, remember } from "../../../sdk/client/typescript/src/memory";

/** How far the player has got with the notices of one game. Each field is the id of a round or a grant. */
interface Marks {
  /** The last round whose jackpot or unusual end the player has seen. */
  announced: string;
  /** A round that ended without this page, until the player has confirmed that. */
  missed: string;
  /** The grant whose terms the player has accepted, until they have seen its total. */
  begun: string;
  /** The last grant whose total they have seen, and the one that they have kept for later. */
  totalled: string;
  postponed: string;
}

/** Lets a reload repeat the notices that the player has not confirmed, and no others. */
export class Seen {
  marks: Partial<Marks>;
  readonly #key: string;

  constructor(wallet: string, game: string) {
    this.#key = `seen.${wallet}.${game}`;
    this.marks = copiesOf<Marks>(this.#key)[0] ?? {};
  }

  mark(change: Partial<Marks>): void {
    this.marks = { ...this.marks, ...change };
    remember(this.#key, { ...copiesOf<Marks>(this.#key)[0], ...change });
  }
}
