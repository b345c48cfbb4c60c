import { useState } from "preact/hooks";
import { amount, count, moment, money } from "../common/format";
import { State, Table } from "../common/parts";
import { usePoll } from "../common/poll";
import { actedBy } from "./actor";
import type { Api } from "./api";
import { Facts } from "./facts";
import { describeResolution, statusOf } from "./marks";
import { Missing } from "./missing";
import { Replay } from "./replay";
import { walletLink } from "./route";
import type { GetRoundResponse, GetStatementResponse, ReportedRound, StatementLine } from "./schema";
import { Screens } from "./screens";

/** The number of wallet entries that are searched for the round's steps. */
const searchedEntries = 500;

async function readAllSteps(api: Api, round: string): Promise<GetRoundResponse> {
  let page = await api.any("ReportService/GetRound", { round });
  const { steps } = page;
  while (page.nextPageToken) {
    page = await api.any("ReportService/GetRound", { round, pageToken: page.nextPageToken });
    steps.push(...page.steps);
  }
  return { ...page, steps };
}

/** Chooses the part of the wallet's statement in which to look for a round. */
function searchRange(entry: number, round: ReportedRound | undefined) {
  if (entry) return { cursor: String(Math.max(1, entry - searchedEntries / 2)) };
  if (!round) return { newestFirst: true };
  const toMs = round.status === "open" ? "0" : String(Number(round.closedAtMs) + 1);
  return { fromMs: round.openedAtMs, toMs, newestFirst: true };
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

function Summary({ report: { round, casinoRound } }: { report: GetRoundResponse }) {
  return (
    <Facts
      of={{
        Game: round.game,
        Mode: round.mode,
        Stake: money(round.betMinor, round),
        Cost: round.grant ? `free round, grant ${round.grant}` : money(round.costMinor, round),
        [round.status === "open" ? "Win so far" : "Win"]: money(round.winMinor, round),
        "Of which jackpot": Number(round.jackpotMinor) > 0 && money(round.jackpotMinor, round),
        Status: <State tone={statusOf(round) === "closed" ? "good" : "held"}>{statusOf(round)}</State>,
        Brand: round.operator,
        Module: <code title={round.moduleDigest}>{round.moduleDigest.slice(0, 16)}</code>,
        "Opened (UTC)": moment(round.openedAtMs),
        "Closed (UTC)": round.status !== "open" && moment(round.closedAtMs),
        "Balance afterwards": casinoRound ? "kept by the casino" : money(round.balanceMinor, round),
        "Casino round": casinoRound && <code>{casinoRound}</code>,
      }}
    />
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
        head={["#Session step", "UTC", "Kind", "#Cost", "#Win", "Note", "#Sequence", "Chain hash"]}
        rows={page.lines.map((s) => [
          s.walletSeq,
          s.step,
          moment(s.timeMs),
          s.kind,
          s.grantId ? "free" : amount(s.costMinor, page),
          amount(s.winMinor, page),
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

/** A round from two independent sources: the reports, and the wallet's statement. */
export function Round({ api, id, entry }: { api: Api; id: string; entry: number }) {
  const [wallet = ""] = id.split("-");
  const report = usePoll<GetRoundResponse>(
    id,
    (_, value) => (value && value.round.status !== "open" ? 600_000 : 3000),
    () => readAllSteps(api, id),
  );
  const { round, steps } = report.value ?? {};
  const range = searchRange(entry, round);
  const ledger = usePoll(JSON.stringify(range), 30_000, async () => {
    if (!api.can("read-players")) throw new Error("the token has no role operator, support or read-players");
    const page = await api.any("OperatorService/GetStatement", { wallet, limit: searchedEntries, ...range });
    const lines = page.lines.filter((line) => line.round === id);
    return { ...page, lines: range.newestFirst ? lines.reverse() : lines };
  });
  const lines = ledger.value?.lines ?? [];
  const sequences = steps?.map(({ seq }) => seq) ?? lines.map(({ shardSeq }) => shardSeq);
  const [shard, fromSeq, toSeq] = [round?.shard ?? ledger.value?.position.shard, sequences[0], sequences.at(-1)];
  return (
    <>
      <h1>
        Round <code>{id}</code>
      </h1>
      <p class="row">
        <a href={walletLink(wallet)}>Open the wallet</a>
        <CopyLink />
      </p>
      <Missing from={report} what="The stake, mode and screens are not available" />
      {report.value && <Summary report={report.value} />}
      {report.value && <Screens report={report.value} lines={lines} />}
      <h2>Steps in the ledger</h2>
      <Missing from={ledger} what="The steps are not available" />
      {ledger.value && <Steps page={ledger.value} complete={lines.length >= (steps?.length ?? Infinity)} />}
      {api.roles.includes("auditor") && shard !== undefined && fromSeq && toSeq && (
        <Replay api={api} shard={shard} fromSeq={fromSeq} toSeq={toSeq} />
      )}
    </>
  );
}
