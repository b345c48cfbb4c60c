// Narrows a wallet's page down to a game, a period, or one round or transaction. The choices are in the URL.

import { linkTo, type Route, roundLink, walletLink } from "./route";

/** Returns the range of a route's period, as requests take it. It includes the whole minute of `to`. */
export function periodOf({ from, to }: Route["query"]) {
  const [fromMS, toMS] = [Date.parse(`${from}Z`), Date.parse(`${to}Z`) + 60_000];
  return { fromMs: String(Math.max(fromMS || 0, 0)), toMs: String(Math.max(toMS || 0, 0)) };
}

const follow = (link: (fields: Route["query"]) => string) => (event: SubmitEvent) => {
  event.preventDefault();
  const data = new FormData(event.target as HTMLFormElement, event.submitter);
  location.hash = link(Object.fromEntries([...data].map(([name, value]) => [name, String(value).trim()])));
};

export function WalletFilter({ query }: { query: Route["query"] }) {
  const { id = "", player = "", game, from, to } = query;
  const link = ({ game = "", from = "", to = "" }) => {
    const period = to && from > to ? { from: to, to: from } : { from, to };
    // A round shows its game's name, which usually differs from the id only in this way.
    return linkTo("support/wallet", { id, player, game: game.toLowerCase().replace(/\s+/g, "-"), ...period });
  };
  return (
    <form key={String([game, from, to])} class="row filters" aria-label="Filter" onSubmit={follow(link)}>
      <label>
        Game id <input name="game" defaultValue={game} autocomplete="off" autocapitalize="off" />
      </label>
      <label>
        From (UTC) <input name="from" type="datetime-local" defaultValue={from} />
      </label>
      <label>
        To (UTC) <input name="to" type="datetime-local" defaultValue={to} />
      </label>
      <button type="submit">Filter</button>
    </form>
  );
}

/** Finds the number that a player reads in their history, or an id that only this wallet's ledger entries know. */
export function WalletLookup({ wallet, player }: { wallet: string; player: string }) {
  const link = ({ text = "", kind = "" }) => {
    const [, owner = wallet, number] = /^(?:([0-9a-f]{32})-)?([1-9]\d*)$/.exec(text.toLowerCase()) ?? [];
    const isRound = number && kind !== "transaction";
    return isRound ? roundLink(`${owner}-${number}`) : walletLink(wallet, { player, transaction: text });
  };
  return (
    <form class="row filters" aria-label="Look up in this wallet" onSubmit={follow(link)}>
      <label>
        Round number or transaction id <input name="text" autocomplete="off" required />
      </label>
      <button type="submit">Look up</button>
      <button type="submit" name="kind" value="transaction">
        Look up as a transaction
      </button>
    </form>
  );
}
