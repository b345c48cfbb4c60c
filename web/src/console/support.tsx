import type { Api } from "./api";
import { Round } from "./round";
import type { Route } from "./route";
import { SearchBox, SearchResults } from "./search";
import { Wallet } from "./wallet";

function Subject({ api, route: { view, query } }: { api: Api; route: Route }) {
  const { id = "", player = "", transaction = "", entry } = query;
  if (view === "search" && id) return <SearchResults api={api} text={id} />;
  if (view === "round" && id) return <Round api={api} id={id} entry={Number(entry) || 0} />;
  if (view === "wallet" && (id || player))
    return <Wallet api={api} wallet={id} player={player} transaction={transaction} />;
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
  return (
    <>
      <SearchBox api={api} text={(route.view === "search" && route.query.id) || ""} />
      <Subject key={JSON.stringify(route)} api={api} route={route} />
    </>
  );
}
