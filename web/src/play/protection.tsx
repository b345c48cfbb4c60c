// The figures and notices that protect a player.

import type { Session } from "@edgereel/client";
import { useEffect, useState } from "preact/hooks";
import { plural } from "../common/format";
import { Table } from "../common/parts";
import { Dialog } from "./dialog";
import type { PlayState } from "./state";

interface Props {
  state: PlayState;
  session: Session;
}

const minutes = (timeMS: number | bigint) => plural(Math.floor(Number(timeMS) / 60_000), "minute");

/** Renders the calling component again every second. */
export function useSeconds(): void {
  const [, redraw] = useState({});
  useEffect(() => {
    const timer = setInterval(() => redraw({}), 1000);
    return () => clearInterval(timer);
  }, []);
}

/** Shows the figures that the jurisdiction wants on the screen at all times. */
export function Position({ state, session, netMinor }: Props & { netMinor: bigint }) {
  const { showNetPosition, showElapsedTime } = session.rules?.presentation ?? {};
  const seconds = Math.floor(session.realityCheck.elapsedMS / 1000);
  const time = [seconds / 3600, (seconds / 60) % 60, seconds % 60].map((n) => String(Math.floor(n)).padStart(2, "0"));
  return (
    <>
      {showNetPosition && <span>Net position {state.money(netMinor)}</span>}
      {showElapsedTime && <span>Time {time.join(":")}</span>}
    </>
  );
}

export function RealityCheck({ state, session: { realityCheck } }: Props) {
  const { netMinor, elapsedMS } = realityCheck;
  const acknowledge = () => {
    realityCheck.acknowledge();
    state.onChange();
  };
  return (
    <Dialog title="Reality check" lobbyURL={state.launched?.lobbyURL ?? "#lobby"} close={["Keep playing", acknowledge]}>
      <p>
        You have been playing for <b>{minutes(elapsedMS)}</b>. In that time you have {netMinor > 0n ? "won" : "lost"}{" "}
        <b>{state.money(netMinor < 0n ? -netMinor : netMinor)}</b>.
      </p>
    </Dialog>
  );
}

export function Limits({ state, session }: Props) {
  return (
    <>
      <h2>Your limits</h2>
      <Table
        label="Your limits"
        head={["Kind", "#Limit", "#Used"]}
        empty="You can set loss and time limits in your casino account."
        rows={session.limits.map(({ kind, value, used }) => {
          const format = kind === "session_time" ? minutes : state.money;
          return [kind, kind.replace("_", " "), format(value), format(used > 0n ? used : 0n)];
        })}
      />
    </>
  );
}
