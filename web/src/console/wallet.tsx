import { amount, moment, money } from "../common/format";
import { Table } from "../common/parts";
import { usePoll } from "../common/poll";
import type { Api } from "./api";
import { Desk, OpenForm } from "./desk";
import { statusOf } from "./marks";
import { Missing } from "./missing";
import { usePager } from "./pager";
import { Player } from "./player";
import { roundLink } from "./route";
import { Standing } from "./standing";
import { Statement, Transaction } from "./statement";

interface Props {
  api: Api;
  wallet: string;
}

function Rounds({ api, wallet }: Props) {
  const [pageToken, buttons] = usePager("rounds");
  const polled = usePoll(pageToken, 5000, () => api.any("ReportService/ListRounds", { wallet, pageToken, limit: 50 }));
  const newest = polled.value?.rounds[0]?.operator ?? "";
  const brand = usePoll(newest, 60_000, async () =>
    newest ? (await api.any("BrandService/GetBrand", { operator: newest })).brand : undefined,
  );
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
          statusOf(r),
        ])}
      />
      {buttons(polled.value.nextPageToken)}
    </>
  );
}

/** A wallet, with the player or transaction that led to it. `wallet` is empty for a blocked player who has none. */
export function Wallet({ api, wallet, player, transaction }: Props & { player: string; transaction: string }) {
  if (!wallet)
    return (
      <Desk>
        <h1>No wallet</h1>
        <OpenForm />
        <Player api={api} player={player} wallet="" />
      </Desk>
    );
  const readsPlayers = api.can("read-players");
  return (
    <>
      <h1>
        Wallet <code>{wallet}</code>
      </h1>
      {readsPlayers && (
        <Desk>
          <Standing api={api} wallet={wallet} player={player}>
            {player && <Player api={api} player={player} wallet={wallet} />}
            {transaction && <Transaction api={api} wallet={wallet} id={transaction} />}
          </Standing>
        </Desk>
      )}
      <h2>Rounds</h2>
      <Rounds api={api} wallet={wallet} />
      <h2>Ledger entries</h2>
      {readsPlayers ? (
        <Statement api={api} wallet={wallet} />
      ) : (
        <p class="quiet">
          The balance, blocks and entries need a token with the role operator, support or read-players.
        </p>
      )}
    </>
  );
}
