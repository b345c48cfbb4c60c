import type { Node } from "@edgereel/client";
import { useEffect, useState } from "preact/hooks";
import { clock, count } from "../common/format";
import { KillButton, State, Table } from "../common/parts";
import { usePoll } from "../common/poll";
import { askDev } from "../common/site";
import { LobbyLink } from "./exit";
import { gapMS, type PlayState } from "./state";
import { sentences, t } from "./texts";

const overdueMS = 3000;
/** A seamless wallet's step also waits for the casino. */
const seamlessOverdueMS = 5000;

/** Shows the current node, or the elapsed time while a step waits for its response. */
export function Connection({ state: { player, waitingSinceMS, tookMS } }: { state: PlayState }) {
  const [nowMS, setNowMS] = useState(0);
  useEffect(() => {
    const timer = setInterval(() => setNowMS(performance.now()), waitingSinceMS ? 50 : 500);
    return () => clearInterval(timer);
  }, [waitingSinceMS]);
  const waitedMS = nowMS - (waitingSinceMS ?? nowMS);
  const transport = player.transport === "webtransport" ? "WebTransport" : "HTTPS";
  return (
    <code class="connection">
      {waitedMS > gapMS ? (
        <State tone="held">waiting {Math.round(waitedMS)} ms</State>
      ) : (
        <State tone="good">
          {player.node} · {transport}
          {tookMS !== undefined && ` · ${Math.round(tookMS)} ms`}
        </State>
      )}
    </code>
  );
}

/** Shows why a step was not played, or that its response is overdue. */
export function Trouble({
  state: { trouble, needsDeposit, lobby, wallet, waitingSinceMS, current },
}: {
  state: PlayState;
}) {
  const [overdue, setOverdue] = useState<number>();
  useEffect(() => {
    const timer = setTimeout(setOverdue, wallet.seamless ? seamlessOverdueMS : overdueMS, waitingSinceMS);
    return () => clearTimeout(timer);
  }, [waitingSinceMS]);
  return (
    <p role="alert" class="trouble">
      {(waitingSinceMS && overdue === waitingSinceMS
        ? sentences()[current?.session.jackpotPending ? "jackpot_pending" : "unknown"]
        : trouble) || null}
      {trouble && needsDeposit ? <LobbyLink lobby={lobby} to="cashier" text={t("deposit")} /> : null}
    </p>
  );
}

export function Gaps({ state }: { state: PlayState }) {
  return (
    <>
      <h2>Failovers and slow spins</h2>
      <Table
        label="Failovers and slow spins"
        head={["UTC", "Node", "#Wait (ms)"]}
        empty={`No spin has waited longer than ${gapMS} ms.`}
        rows={state.gaps.map(({ atMS, from, to, tookMS }) => [
          atMS,
          clock(atMS),
          from === to ? to : `switched to ${to}`,
          count(Math.round(tookMS)),
        ])}
      />
    </>
  );
}

/** Lists the regions of `edgereel dev`, with buttons to kill and restart them. */
export function Regions({ state, nodes }: { state: PlayState; nodes: Node[] }) {
  const running = usePoll("running", 500, () => askDev<string[]>("running")).value;
  if (!running) return null;
  return (
    <>
      <h2>Kill a region</h2>
      <p class="quiet">
        {running.length === nodes.length
          ? "Start Autoplay, then kill your region."
          : 2 * running.length > nodes.length
            ? "A region is down. Play continues."
            : "The quorum is lost. Start a region to resume play."}
      </p>
      <Table
        label="Regions"
        head={["Region", "State", "Process"]}
        rows={nodes.map(({ name, region }) => {
          const up = running.includes(name);
          return [
            name,
            region,
            <State tone={up ? "good" : "held"}>{!up ? "down" : name === state.player.node ? "connected" : "up"}</State>,
            <KillButton node={name} region={region} up={up} />,
          ];
        })}
      />
    </>
  );
}
