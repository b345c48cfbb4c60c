import { age, count, moment, money, percent, plural } from "../common/format";
import { State, Table } from "../common/parts";
import { usePoll } from "../common/poll";
import { Adjustments, potMoney, potName } from "./adjustments";
import type { Api } from "./api";
import { Claim, Unproved } from "./claim";
import { Desk, OpenForm, useFreshKey } from "./desk";
import { roundLink } from "./route";
import type { Jackpot, ListJackpotsResponse } from "./schema";

export const jackpotRoles = ["auditor", "admin", "read-players", "reports"] as const;

const promise = "Every jackpot reaches its winner";
const shownWins = 20;
/** A claim that has waited this long is no longer routine. */
const lateMS = 10_000;

export async function hasJackpots(api: Api): Promise<boolean> {
  if (!api.can(...jackpotRoles)) return false;
  const { jackpots, accounts } = await api.any("BrandService/ListJackpots", {});
  return jackpots.length + accounts.length > 0;
}

function Summary({ list }: { list: ListJackpotsResponse }) {
  const { waitingClaims, oldestClaimAtMs, unreadShards } = list;
  const held = list.jackpots.some(({ status }) => status === "held");
  const late = waitingClaims > 0 && Date.now() - Number(oldestClaimAtMs) > lateMS;
  const notes = [
    held && "Held pools take no rounds until an administrator runs edgereel operator set --resume-jackpots.",
    list.restoring && "The pots have not been compared with every shard since the restore.",
    list.stale && "The amounts may be out of date. Run edgereel doctor.",
    unreadShards.length > 0 && `Winners may be waiting in shard ${unreadShards.join(", ")}, which did not respond.`,
  ].filter(Boolean);
  return (
    <Claim promise={promise} tone={held || late ? "act" : notes.length > 0 ? "held" : "good"}>
      {waitingClaims > 0
        ? `The pots have not decided ${plural(waitingClaims, "round")}. The oldest has waited ${age(oldestClaimAtMs)}.`
        : unreadShards.length === 0 && "No winner is waiting."}{" "}
      {notes.join(" ")}
    </Claim>
  );
}

function Pool({ jackpot: { pool, operator, exponent, status, rtp, pots } }: { jackpot: Jackpot }) {
  const format = (minor = "0") => money(minor, { currency: pool.currency, exponent });
  const title = `Pool ${pool.id} of ${operator}`;
  return (
    <>
      <h2>{title}</h2>
      <p>
        <State tone={status === "active" ? "good" : status === "held" ? "act" : "none"}>{status}</State> · It adds{" "}
        {rtp ? percent(rtp) : "nothing"} to the RTP of {pool.games.join(", ")}.
      </p>
      <Table
        label={title}
        head={["Tier", "#Pot", "#Seed", "#Rate", "#Mean turnover per win", "#Cap", "#Wins"]}
        rows={pool.tiers.map((tier, i) => [
          tier.name,
          tier.name,
          <b>{format(pots[i]?.amountMinor)}</b>,
          format(tier.seedMinor),
          `${Number(tier.ratePpm) / 10_000} %`,
          format(pots[i]?.meanOddsMinor),
          tier.capMinor === "0" ? "–" : format(tier.capMinor),
          count(pots[i]?.wins ?? 0),
        ])}
      />
    </>
  );
}

function Pots({ api, list }: { api: Api; list: ListJackpotsResponse }) {
  const linked = api.can("read-players", "reports", "auditor");
  return (
    <>
      {list.jackpots.map((jackpot) => (
        <Pool key={`${jackpot.operator}/${jackpot.pool.id}`} jackpot={jackpot} />
      ))}
      <h2>Funds, without seeds</h2>
      <Table
        label="Funds"
        head={["Pot", "#Owed to future winners", "#Added", "#Removed", "#Unpaid since the restore"]}
        rows={list.accounts.map((a, i) => [
          i,
          <>
            {potName(a.pot)} {a.ended && <State tone={a.fundMinor === "0" ? "none" : "held"}>ended</State>}
          </>,
          ...[a.fundMinor, a.addedMinor, a.removedMinor, a.unreconciledMinor].map((minor) =>
            potMoney(list, a.pot, minor),
          ),
        ])}
      />
      <Adjustments api={api} list={list} />
      <h2>Latest winners</h2>
      <Table
        label="Latest winners"
        head={["Pot", "#Win", "#Prize", "UTC", "Round"]}
        rows={list.wins
          .slice(0, shownWins)
          .map(({ pot, number, prizeMinor, timeMs, round, undone }, i) => [
            i,
            potName(pot),
            undone ? `${count(number)} (undone)` : count(number),
            potMoney(list, pot, prizeMinor),
            moment(timeMs),
            linked && !undone ? <a href={roundLink(round)}>…{round.slice(26)}</a> : <code>{round}</code>,
          ])}
      />
    </>
  );
}

function Overview({ api }: { api: Api }) {
  const { value, error } = usePoll(useFreshKey(""), 5000, () =>
    api.any("BrandService/ListJackpots", { withShards: true }),
  );
  return (
    <>
      {value ? <Summary list={value} /> : <Unproved promise={promise} error={error} />}
      <OpenForm />
      {value && <Pots api={api} list={value} />}
    </>
  );
}

export const Jackpots = ({ api }: { api: Api }) => (
  <Desk>
    <Overview api={api} />
  </Desk>
);
