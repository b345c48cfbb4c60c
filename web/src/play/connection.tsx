import type { Node } from "@edgereel/client";
import { useEffect, useState } from "preact/hooks";
import { clock, count } from "../common/format";
import { KillButton, State, Table } from "../common/parts";
import { usePoll } from "../common/poll";
import { askDev } from "../common/site";
import { gapMS, type Seat } from "./seat";

/** Names the node, and counts the milliseconds while a step waits. */
export function Connection({ seat: { player, waitingSinceMS, tookMS } }: { seat: Seat }) {
  const [nowMS, setNowMS] = useState(0);
  useEffect(() => {
    const timer = setInterval(() => setNowMS(performance.now()), waitingSinceMS ? 50 : 500);
    return () => clearInterval(timer);
  }, [waitingSinceMS]);
  const waitedMS = nowMS - (waitingSinceMS ?? nowMS);
  const way = player.transport === "webtransport" ? "WebTransport" : "HTTPS";
  return (
    <code class="connection">
      {waitedMS > gapMS ? (
        <State tone="held">waiting {Math.round(waitedMS)} ms</State>
      ) : (
        <State tone="good">
          {player.node} · {way}
          {tookMS !== undefined && ` · ${Math.round(tookMS)} ms`}
        </State>
      )}
    </code>
  );
}

export function Gaps({ seat }: { seat: Seat }) {
  return (
    <>
      <h2>Gaps</h2>
      <Table
        label="Gaps"
        head={["UTC", "Answered by", "#Wait, ms"]}
        empty={`No spin has waited longer than ${gapMS} ms.`}
        rows={seat.gaps.map(({ atMS, from, to, tookMS }) => [
          atMS,
          clock(atMS),
          from === to ? to : `moved to ${to}`,
          count(Math.round(tookMS)),
        ])}
      />
    </>
  );
}

/** The regions of `edgereel dev`. */
export function Regions({ seat, nodes }: { seat: Seat; nodes: Node[] }) {
  const running = usePoll("running", 500, () => askDev<string[]>("running")).value;
  if (!running) return null;
  return (
    <>
      <h2>Lose a region</h2>
      <p class="quiet">
        {running.length === nodes.length
          ? "Start Autoplay, then kill your region."
          : 2 * running.length > nodes.length
            ? "A region is down, and play goes on."
            : "No majority: play waits. Start a region."}
      </p>
      <Table
        label="Regions"
        head={["Region", "State", "Process"]}
        rows={nodes.map(({ name, region }) => {
          const up = running.includes(name);
          return [
            name,
            region,
            <State tone={up ? "good" : "held"}>{!up ? "down" : name === seat.player.node ? "serves you" : "up"}</State>,
            <KillButton node={name} region={region} up={up} />,
          ];
        })}
      />
    </>
  );
}
