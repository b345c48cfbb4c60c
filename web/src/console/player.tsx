import { moment, money } from "../common/format";
import { State, Table } from "../common/parts";
import { usePoll } from "../common/poll";
import { type Api, Refusal } from "./api";
import { useFreshKey } from "./desk";
import { Missing } from "./missing";
import { kindOfBlock } from "./results";
import { linkTo, walletLink } from "./route";
import { LiftBlock } from "./row-actions";
import type { BlockRecord } from "./schema";

export const blockedActions = ({ deposits, withdrawals }: { deposits: boolean; withdrawals: boolean }) =>
  ["play", deposits && "deposits", withdrawals && "withdrawals"].filter(Boolean).join(", ");

function endOf({ untilMs, expires, selfExclusion }: BlockRecord): string {
  if (untilMs === "0") return selfExclusion ? "never" : "when lifted";
  return expires ? moment(untilMs) : `when lifted, after ${moment(untilMs)}`;
}

/** Returns a wallet's player, or else what to show instead. The search is costly, so it is hardly ever repeated. */
export function useOwner(api: Api, wallet: string, known = "") {
  const polled = usePoll<{ player: string }>(
    wallet,
    (_, found) => (found ? 3_600_000 : 10_000),
    async () => {
      if (known || !api.can("read-players")) return { player: known };
      return api.any("ProtectionService/ListBlocks", { wallet }).catch((error) => {
        if (error instanceof Refusal && error.code === "unknown_player") return { player: "" };
        throw error;
      });
    },
  );
  const missing = polled.value ? (
    <p class="quiet">None of the brand's players has this wallet. Its player may have been erased.</p>
  ) : (
    <Missing from={polled} what="The player is not shown" />
  );
  return { player: known || (polled.value?.player ?? ""), missing };
}

/** Warns that an id without a wallet may be a misspelling. */
export function SimilarPlayers({ api, player }: { api: Api; player: string }) {
  const polled = usePoll(player, 600_000, async () => {
    if (!api.can("protection")) return [];
    const request = { players: [player], listId: crypto.randomUUID() };
    return (await api.any("ProtectionService/MatchPlayers", request)).matches[0]?.similar ?? [];
  });
  if (!polled.value) return <Missing from={polled} what="Similar ids were not searched" />;
  return polled.value.map((id) => (
    <p key={id}>
      <State tone="held">
        The player <a href={linkTo("support/search", { id })}>{id}</a> has a similar id, and would not be excluded.
      </State>
    </p>
  ));
}

/** A player's wallets and blocks. The name comes from the link, so it is checked against `wallet`. */
export function Player({ api, player, wallet }: { api: Api; player: string; wallet: string }) {
  const polled = usePoll(useFreshKey(player), 10_000, async () => {
    const { blocks, wallets } = await api.any("ProtectionService/ListBlocks", { player });
    if (wallet && !wallets.includes(wallet)) throw new Error("the wallet does not belong to the player in the link");
    const balances = wallets.map((id) =>
      api.any("OperatorService/GetWallet", { wallet: id }).then(
        ({ wallet: w }) => (w.seamless ? `${w.currency} at the casino` : money(w.balanceMinor, w)),
        () => id,
      ),
    );
    return { blocks, wallets, balances: await Promise.all(balances) };
  });
  if (!polled.value) return <Missing from={polled} what="The player is not shown" />;
  const { blocks, wallets, balances } = polled.value;
  return (
    <>
      <h2>
        Player <bdi>{player}</bdi>
      </h2>
      <nav class="tabs" aria-label="The player's wallets">
        {wallets.map((id, i) => (
          <a key={id} href={walletLink(id, { player })} aria-current={id === wallet && "page"}>
            Wallet with {balances[i]}
          </a>
        ))}
      </nav>
      <Table
        label="Blocks"
        head={["Block", "Refuses", "Since (UTC)", "Ends (UTC)", "Reason", "By", "Action", "Id"]}
        empty="The player has no blocks."
        rows={blocks.map((block) => [
          block.blockId,
          <State tone="held">{kindOfBlock(block)}</State>,
          blockedActions(block),
          moment(block.timeMs),
          endOf(block),
          <span class="prose">{block.reason}</span>,
          block.person,
          <LiftBlock api={api} player={player} block={block} />,
          block.blockId,
        ])}
      />
    </>
  );
}
