import { amount, moment, money } from "../common/format";
import { State, Table } from "../common/parts";
import { usePoll } from "../common/poll";
import { isUndelivered } from "../round/money";
import { Actions } from "./actions";
import type { Api } from "./api";
import { Desk, OpenForm } from "./desk";
import { statusOf, toneOfDelivery } from "./marks";
import { Missing } from "./missing";
import { usePager } from "./pager";
import { Player, SimilarPlayers, useOwner } from "./player";
import { type Route, roundLink } from "./route";
import type { ReportedRound } from "./schema";
import { Standing } from "./standing";
import { Statement } from "./statement";
import { ExportStatement } from "./statement-export";
import { Transaction } from "./transaction";
import { periodOf, WalletFilter, WalletLookup } from "./wallet-filter";

interface Props {
  api: Api;
  query: Route["query"];
}

function Rounds({ api, query }: Props) {
  const [pageToken, links] = usePager("rounds");
  const request = { wallet: query.id, game: query.game, ...periodOf(query), pageToken, limit: 50 };
  const polled = usePoll(JSON.stringify(request), 5000, () => api.any("ReportService/ListRounds", request));
  const newest = polled.value?.rounds[0]?.operator ?? "";
  const brand = usePoll(newest, 60_000, async () =>
    newest ? (await api.any("BrandService/GetBrand", { operator: newest })).brand : undefined,
  );
  // The reports do not know about the outbox, so the ledger entries up to the end of the listed rounds tell.
  const seamless = Boolean(brand.value?.seamless);
  const lastEndMS = Math.max(0, ...(polled.value?.rounds ?? []).map(({ closedAtMs }) => Number(closedAtMs)));
  const readsEntries = seamless && lastEndMS > 0 && api.can("read-players");
  const entries = usePoll(String(readsEntries && lastEndMS), 5000, async () => {
    const upToEnd = { wallet: query.id, toMs: String(lastEndMS + 1), newestFirst: true, limit: 500 };
    return readsEntries ? (await api.any("OperatorService/GetStatement", upToEnd)).lines : [];
  });
  const statusWithDelivery = (round: ReportedRound) => {
    if (!seamless || !Number(round.closedAtMs)) return statusOf(round);
    const line = entries.value?.find((entry) => entry.round === round.round && entry.delivery);
    if (!line) return `${statusOf(round)}; open it to see the payment`;
    const unpaid = isUndelivered(line.delivery) || line.delivery === "settled";
    return unpaid ? <State tone={toneOfDelivery(line.delivery)}>win {line.delivery}</State> : statusOf(round);
  };
  if (!polled.value) return <Missing from={polled} what="The list of rounds is not available" />;
  return (
    <>
      <Table
        label="Rounds"
        head={["Round", "Opened (UTC)", "Game", "Mode", "#Stake", "#Cost", "#Win", "#Balance", "Status"]}
        rows={polled.value.rounds.map((r) => [
          r.round,
          <a href={roundLink(r.round)}>round {r.round.split("-")[1]}</a>,
          moment(r.openedAtMs),
          r.game,
          r.mode,
          amount(r.betMinor, r),
          r.grant ? "free" : amount(r.costMinor, r),
          amount(r.winMinor, r),
          brand.value?.seamless ? "at the casino" : money(r.balanceMinor, r),
          statusWithDelivery(r),
        ])}
      />
      {links(polled.value.nextPageToken)}
    </>
  );
}

/** A player who has no wallet, and can be excluded all the same. */
export function NoWallet({ api, player }: { api: Api; player: string }) {
  return (
    <Desk>
      <h1>No wallet</h1>
      <SimilarPlayers api={api} player={player} />
      <Actions api={api} player={player} />
      <OpenForm />
      <Player api={api} player={player} wallet="" />
    </Desk>
  );
}

/** A wallet, with its player and the transaction that led to it. */
export function Wallet({ api, query }: Props) {
  const { id: wallet = "", transaction } = query;
  const { player, missing } = useOwner(api, wallet, query.player);
  const readsPlayers = api.can("read-players");
  const request = { wallet, ...periodOf(query) };
  return (
    <>
      <h1>
        Wallet <code>{wallet}</code>
      </h1>
      {readsPlayers && (
        <Desk>
          {transaction && <Transaction api={api} wallet={wallet} id={transaction} />}
          <Standing api={api} wallet={wallet} player={player}>
            {player ? <Player api={api} player={player} wallet={wallet} /> : missing}
          </Standing>
        </Desk>
      )}
      <h2>Rounds</h2>
      <WalletFilter query={query} />
      <Rounds api={api} query={query} />
      <h2>Ledger entries</h2>
      {readsPlayers ? (
        <>
          <WalletLookup wallet={wallet} player={query.player ?? ""} />
          <Statement api={api} request={request} />
          <ExportStatement api={api} request={request} />
        </>
      ) : (
        <p class="quiet">
          The player, balance, blocks and entries need a token with the role operator, support or read-players.
        </p>
      )}
    </>
  );
}
