import type { ComponentChildren } from "preact";
import { Facts } from "../common/facts";
import { amount, moment, money } from "../common/format";
import { State, Table } from "../common/parts";
import { sparingly, usePoll } from "../common/poll";
import { Actions } from "./actions";
import type { Api } from "./api";
import { CasinoDebt } from "./casino-debt";
import { OpenForm, useFreshKey } from "./desk";
import { Limits } from "./limits";
import { Missing } from "./missing";
import { blockedActions } from "./player";
import { roundLink } from "./route";
import { CancelGrant, LimitActions } from "./row-actions";
import type { OperatorGetWalletResponse, Wallet } from "./schema";
import { Verdict } from "./verdict";

function Summary({ api, found }: { api: Api; found: OperatorGetWalletResponse }) {
  const { wallet, block } = found;
  return (
    <>
      <Verdict check={found.playCheck} />
      {wallet.seamless && <CasinoDebt api={api} wallet={wallet} debt={found.casinoDebt} />}
      <Facts
        of={{
          Balance: wallet.seamless ? "kept by the casino" : money(wallet.balanceMinor, wallet),
          "Held in open rounds": money(wallet.heldMinor, wallet),
          Debt: wallet.debtMinor !== "0" && money(wallet.debtMinor, wallet),
          Blocked: block?.play ? <State tone="held">{blockedActions(block)}</State> : "no",
          "Reason for the block": block?.play && block.reason,
        }}
      />
    </>
  );
}

function Grants({ api, wallet }: { api: Api; wallet: Wallet }) {
  const id = wallet.wallet;
  const polled = usePoll(useFreshKey(id), 3000, () => api.any("PromotionService/ListFreeRounds", { wallet: id }));
  if (!polled.value) return <Missing from={polled} what="The free rounds are not available" />;
  return (
    <Table
      label="Free rounds"
      head={["State", "Games", "#Left", "#Stake", "#Won", "#Maximum win", "Expires (UTC)", "Action", "Grant"]}
      empty="The wallet has no free rounds."
      rows={polled.value.grants
        .toReversed()
        .map((grant) => [
          grant.grantId,
          grant.state === "max_win" ? "maximum win reached" : grant.state,
          grant.games.join(", "),
          `${grant.roundsLeft} of ${grant.rounds}`,
          money(grant.stakeMinor, wallet),
          amount(grant.wonMinor, wallet),
          grant.maxWinMinor === "0" ? "none" : amount(grant.maxWinMinor, wallet),
          moment(grant.expiresAtMs),
          <CancelGrant api={api} wallet={id} grant={grant} />,
          grant.grantId,
        ])}
    />
  );
}

function OpenRounds({ wallet }: { wallet: Wallet }) {
  return (
    <Table
      label="Open rounds"
      head={["Round", "Game", "Mode", "#Stake", "#Win so far", "State"]}
      empty="The wallet has no open rounds."
      rows={wallet.sessions
        .filter(({ openRound }) => openRound)
        .map(({ game, openRound: r }) => [
          r.round,
          <a href={roundLink(r.round)}>round {r.round.split("-")[1]}</a>,
          game,
          r.mode,
          money(r.stakeMinor, wallet),
          amount(r.winSoFarMinor, wallet),
          r.frozen ? <State tone="act">frozen</State> : "waits for the player",
        ])}
    />
  );
}

/** The games that the brand offers, with their bet levels in the wallet's currency. */
function Catalogue({ api, wallet }: { api: Api; wallet: Wallet }) {
  const polled = usePoll("", 60_000, () =>
    Promise.all([api.any("PlayerService/ListGames", {}), api.any("BrandService/GetBrand", {})]),
  );
  if (!polled.value) return <Missing from={polled} what="The catalogue is not available" />;
  const [{ games }, { brand }] = polled.value;
  const levels = (id: string) =>
    [brand.catalogue?.games.find(({ game }) => game === id), brand.catalogue]
      .flatMap((entry) => entry?.bets ?? [])
      .find(({ currency }) => currency === wallet.currency)
      ?.levelsMinor.map((minor) => amount(minor, wallet))
      .join(" · ");
  return (
    <Table
      label="Catalogue"
      head={["Game", "State", "Modes", `Bet levels (${wallet.currency})`]}
      rows={games.map((game) => [
        game.id,
        game.id,
        game.enabled ? "enabled" : <State tone="held">disabled</State>,
        game.modes.map(({ name }) => name).join(", "),
        levels(game.id) || "not set",
      ])}
    />
  );
}

interface Props {
  api: Api;
  wallet: string;
  player: string;
  /** Shown between the summary and the details. */
  children: ComponentChildren;
}

/** Whether a wallet's player can play, why not, and what staff can do about it. */
export function Standing({ api, wallet: id, player, children }: Props) {
  const polled = usePoll(useFreshKey(id), sparingly, () =>
    api.any("OperatorService/GetWallet", { wallet: id, checkPlay: true }),
  );
  const wallet = polled.value?.wallet;
  return (
    <>
      {polled.value ? (
        <Summary api={api} found={polled.value} />
      ) : (
        <Missing from={polled} what="The balance is not available" />
      )}
      {wallet && <Actions api={api} wallet={wallet} player={player} />}
      <OpenForm />
      {children}
      {wallet && (
        <>
          <h2>Limits</h2>
          <Limits wallet={wallet} actions={(limit) => <LimitActions api={api} wallet={wallet} limit={limit} />} />
          <h2>Free rounds</h2>
          <Grants api={api} wallet={wallet} />
          <h2>Open rounds</h2>
          <OpenRounds wallet={wallet} />
          <details>
            <summary>Games that the brand offers</summary>
            <Catalogue api={api} wallet={wallet} />
          </details>
        </>
      )}
    </>
  );
}
