import { useEffect } from "preact/hooks";
import { Table } from "../common/parts";
import { usePoll } from "../common/poll";
import type { Api } from "./api";
import { casinoRoundOf, findCasinoRound, findPlayer, findTransactions, findWalletOrRound, mayBePlayer } from "./find";
import { Missing } from "./missing";
import { linkTo, walletLink } from "./route";

const label = "Player, wallet, round or transaction id";
const refreshMS = 5000;
const roundOrTransaction = /-(bet|win|cancel)$|^[0-9a-f]{32}-\d+$/i;
const usualAdvice = "Enter the whole id, in its exact case.";
const casinoAdvice =
  "If a casino was sent it before the ledger had version 12, search for the player, and look it up in their wallet's ledger entries.";

export function SearchBox({ api, text }: { api: Api; text: string }) {
  const submit = (event: SubmitEvent) => {
    event.preventDefault();
    location.hash = linkTo("support/search", { id: String(new FormData(event.target as HTMLFormElement).get("text")) });
  };
  return (
    <form class="row search" onSubmit={submit}>
      <input
        key={text}
        type="search"
        name="text"
        aria-label={label}
        placeholder={label}
        defaultValue={text}
        autocomplete="off"
        required
      />
      <button type="submit">Search</button>
      {api.site.demo?.players.map(({ player, wallet }) => (
        <a key={wallet} href={walletLink(wallet, { player })}>
          {player}
        </a>
      ))}
    </form>
  );
}

/** Lists what has the id, or opens it if there is no doubt. A lookup that is slow or fails does not hide the others. */
export function SearchResults({ api, text }: { api: Api; text: string }) {
  const players = usePoll(text, refreshMS, () => findPlayer(api, text));
  const wallets = usePoll(text, refreshMS, () => findWalletOrRound(api, text));
  const bets = usePoll(text, refreshMS, () => findCasinoRound(api, text));
  const transactions = usePoll(text, refreshMS, () => findTransactions(api, text));
  const lookups = [players, wallets, bets, transactions];
  const matches = lookups.flatMap(({ value }) => value ?? []);
  const finished = lookups.every(({ value, error }) => value || error);
  const complete = lookups.every(({ value }) => value);
  // The ids of wallets and bets are random, so a failed lookup is unlikely to hide a second match for one.
  const certain = complete || (finished && Boolean(wallets.value?.length || bets.value?.length));
  const isUnknownPlayer = players.value?.length === 0 && mayBePlayer(text) && !roundOrTransaction.test(text.trim());
  const mayExclude = isUnknownPlayer && api.can("protection");
  const only = certain && new Set(matches.map(({ link }) => link)).size === 1 && matches[0]?.link;
  useEffect(() => {
    if (only) location.replace(only);
  }, [only]);
  return (
    <>
      <h1>Search results</h1>
      <Table
        label="Search results"
        head={["Kind", "Id", "Details"]}
        empty={
          complete
            ? `Nothing that this token may see has that id. ${casinoRoundOf(text) ? casinoAdvice : usualAdvice}`
            : "No match so far."
        }
        rows={matches.map((match, i) => [i, match.kind, <a href={match.link}>{match.id}</a>, match.detail])}
      />
      {mayExclude && (
        <p>
          <a href={walletLink("", { player: text.trim() })}>Exclude a player with this id, who has no wallet yet</a>
        </p>
      )}
      <Missing from={players} what="Players were not searched" />
      <Missing from={wallets} what="Wallets and rounds were not searched" />
      <Missing from={bets} what="Casinos' bets were not all searched" />
      <Missing from={transactions} what="Transactions were not searched" />
    </>
  );
}
