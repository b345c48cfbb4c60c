import { amount, moment, money } from "../common/format";
import { State, Table } from "../common/parts";
import { usePoll } from "../common/poll";
import type { Api } from "./api";
import { Facts } from "./facts";
import { statusOf } from "./marks";
import { Missing } from "./missing";
import { usePager } from "./pager";
import { blockedActions, Player } from "./player";
import { roundLink } from "./route";
import { Statement, Transaction } from "./statement";

interface Props {
  api: Api;
  wallet: string;
}

function Balance({ api, wallet }: Props) {
  const polled = usePoll(wallet, 3000, () => api.any("OperatorService/GetWallet", { wallet }));
  if (!polled.value) return <Missing from={polled} what="The balance is not available" />;
  const { wallet: state, block } = polled.value;
  return (
    <Facts
      of={{
        Balance: money(state.balanceMinor, state),
        "Held in open rounds": money(state.heldMinor, state),
        Debt: state.debtMinor !== "0" && money(state.debtMinor, state),
        Blocked: block?.play ? <State tone="held">{blockedActions(block)}</State> : "no",
        "Reason for the block": block?.play && block.reason,
      }}
    />
  );
}

function Rounds({ api, wallet }: Props) {
  const [pageToken, buttons] = usePager("rounds");
  const polled = usePoll(pageToken, 5000, () => api.any("ReportService/ListRounds", { wallet, pageToken, limit: 50 }));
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
          money(r.balanceMinor, r),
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
      <>
        <h1>No wallet</h1>
        <Player api={api} player={player} wallet="" />
      </>
    );
  const isOperator = api.roles.includes("operator");
  return (
    <>
      <h1>
        Wallet <code>{wallet}</code>
      </h1>
      {isOperator && <Balance api={api} wallet={wallet} />}
      {isOperator && player && <Player api={api} player={player} wallet={wallet} />}
      {isOperator && transaction && <Transaction api={api} wallet={wallet} id={transaction} />}
      <h2>Rounds</h2>
      <Rounds api={api} wallet={wallet} />
      <h2>Ledger entries</h2>
      {isOperator ? (
        <Statement api={api} wallet={wallet} />
      ) : (
        <p class="quiet">The balance, blocks and entries need a token with the role operator.</p>
      )}
    </>
  );
}
