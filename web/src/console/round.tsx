import type { RoundRecord } from "@edgereel/client";
import { useState } from "preact/hooks";
import { applied } from "../../../sdk/client/typescript/src/result";
import { readRoundRecord } from "../../../sdk/client/typescript/src/round";
import type { GetLinkedRoundResponse } from "../../../sdk/client/typescript/src/schema";
import { decode } from "../../../sdk/client/typescript/src/wire";
import { amount, count, moment, money } from "../common/format";
import { Table } from "../common/parts";
import { usePoll } from "../common/poll";
import { isUndelivered } from "../round/money";
import { lacksChoices, RoundView } from "../round/view";
import { actedBy } from "./actor";
import type { Api } from "./api";
import { Desk, OpenForm } from "./desk";
import { describeResolution } from "./marks";
import { Missing } from "./missing";
import { Player, useOwner } from "./player";
import { Replay } from "./replay";
import { walletLink } from "./route";
import type { GetStatementResponse, StatementLine } from "./schema";
import { Delivery } from "./transaction";

/** The number of wallet entries that are searched for the round's steps. */
const searchedEntries = 500;

async function readRecord(api: Api, round: string): Promise<RoundRecord> {
  const read = await readRoundRecord(async (cursor) => {
    const page = await api.any("RoundLinkService/GetLinkedRound", { round, cursor });
    return applied(decode("GetLinkedRoundResponse", page) as GetLinkedRoundResponse);
  });
  if (read.effect !== "applied") throw new Error(read.message);
  return read.value;
}

const isFinal = (round: RoundRecord) => round.ending && !isUndelivered(round.ending.delivery) && !lacksChoices(round);

/** Chooses the part of the wallet's statement in which to look for a round. */
function searchRange(entry: number, round: RoundRecord | undefined) {
  if (round) return { fromMs: String(round.timeMs), toMs: String(round.ending ? round.ending.timeMs + 1n : 0) };
  return entry ? { cursor: String(Math.max(1, entry - searchedEntries / 2)) } : { newestFirst: true };
}

function CopyLink() {
  const [result, setResult] = useState("");
  const copy = async () => {
    try {
      await navigator.clipboard.writeText(location.href);
      setResult("Copied. The recipient signs in with their own token.");
    } catch {
      setResult(`Copy this link: ${location.href}`);
    }
  };
  return (
    <>
      <button type="button" onClick={copy}>
        Copy link
      </button>
      <span role="status">{result}</span>
    </>
  );
}

function describeClaim({ kind, jackpot }: StatementLine): string {
  if (kind !== "pay_jackpot") return "";
  return jackpot ? `${jackpot.tier} jackpot of the pool ${jackpot.pool}` : "the jackpot did not drop";
}

function Steps({ page, complete }: { page: GetStatementResponse; complete: boolean }) {
  return (
    <>
      <Table
        label="Steps"
        head={["#Session step", "UTC", "Kind", "#Cost", "#Win", "#Balance", "Note", "#Sequence", "Chain hash"]}
        rows={page.lines.map((s) => [
          s.walletSeq,
          s.step,
          moment(s.timeMs),
          s.kind,
          s.grantId ? `free, grant ${s.grantId}` : amount(s.costMinor, page),
          amount(s.winMinor, page),
          page.seamless ? "at the casino" : amount(s.balanceMinor, page),
          <span class="prose">
            {[describeResolution(s.resolution), describeClaim(s), s.reason, actedBy(s)].filter(Boolean).join("; ")}
          </span>,
          count(s.shardSeq),
          <code title={s.shardHash}>{s.shardHash.slice(0, 16)}</code>,
        ])}
      />
      {!complete && (
        <p class="quiet">
          At most {searchedEntries} of the wallet's entries were searched. <code>edgereel ledger export-round</code>{" "}
          exports the whole round.
        </p>
      )}
    </>
  );
}

/** The round's entries in its wallet's statement, with who ended it and why. */
function LedgerSteps({ api, id, entry, round }: Props & { round: RoundRecord | undefined }) {
  const range = searchRange(entry, round);
  const { value: page, ...polled } = usePoll(JSON.stringify([range, round?.steps.length]), 30_000, async () => {
    const request = { wallet: id.split("-")[0], limit: searchedEntries, ...range };
    const read = await api.any("OperatorService/GetStatement", request);
    const lines = read.lines.filter((line) => line.round === id);
    return { ...read, lines: range.newestFirst ? lines.reverse() : lines };
  });
  if (!page) return <Missing from={polled} what="The steps are not available" />;
  return <Steps page={page} complete={Boolean(round) && !page.nextCursor} />;
}

interface Props {
  api: Api;
  id: string;
  entry: number;
}

/** A round as its player saw it, with its player and its ledger entries if the token may see them. */
export function Round(props: Props) {
  const { api, id } = props;
  const [wallet = ""] = id.split("-");
  const polled = usePoll<RoundRecord>(
    id,
    (_, round) => (round && isFinal(round) ? 600_000 : 3000),
    () => readRecord(api, id),
  );
  const round = polled.value;
  const { player, missing } = useOwner(api, wallet);
  const readsPlayers = api.can("read-players");
  const { delivery = "" } = round?.ending ?? {};
  const lastSeq = round?.steps.at(-1)?.shardSeq || undefined;
  const needsExplaining = readsPlayers && delivery !== "" && delivery !== "acknowledged";
  return (
    <>
      <h1>
        Round <code>{id}</code>
      </h1>
      <p class="row">
        <a href={walletLink(wallet)}>Open the wallet</a>
        <CopyLink />
      </p>
      <Missing from={polled} what="The round is not available" />
      {round && (
        <RoundView round={round} money={(minor) => money(minor, round)} time={(ms) => `${moment(ms)} UTC`}>
          {needsExplaining && <Delivery key={delivery} api={api} wallet={wallet} id={`${round.casinoRound}-win`} />}
          <p class="quiet prose">
            Brand {round.operator}, game {round.game}, module <code>{round.moduleDigest.slice(0, 16)}</code>
          </p>
        </RoundView>
      )}
      {readsPlayers && (
        <Desk>
          {player ? <Player api={api} player={player} wallet={wallet} /> : missing}
          <OpenForm />
          <h2>Steps in the ledger</h2>
          <LedgerSteps {...props} round={round} />
        </Desk>
      )}
      {api.roles.includes("auditor") && round && lastSeq && (
        <Replay api={api} shard={round.shard} fromSeq={String(round.firstSeq)} toSeq={String(lastSeq)} />
      )}
    </>
  );
}
