import type { Api } from "./api";
import { Round } from "./round";
import type { Route } from "./route";
import { SearchBox, SearchResults } from "./search";
import { NoWallet, Wallet } from "./wallet";

function Subject({ api, route: { view, query } }: { api: Api; route: Route }) {
  const { id = "", player = "", entry } = query;
  if (view === "search" && id) return <SearchResults api={api} text={id} />;
  if (view === "round" && id) return <Round api={api} id={id} entry={Number(entry) || 0} />;
  if (view === "wallet" && id) return <Wallet api={api} query={query} />;
  if (view === "wallet" && player) return <NoWallet api={api} player={player} />;
  return (
    <>
      <h1>Support</h1>
      <p class="quiet">
        Search for an id to see a player's wallets, blocks, limits and payments, and the screens of each round.
      </p>
    </>
  );
}

export function Support({ api, route }: { api: Api; route: Route }) {
  const { id, player, transaction } = route.query;
  return (
    <>
      <SearchBox api={api} text={(route.view === "search" && id) || ""} />
      <Subject key={JSON.stringify([route.view, id, player, transaction])} api={api} route={route} />
    </>
  );
}
