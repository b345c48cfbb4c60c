import { moment } from "../common/format";
import { State, Table } from "../common/parts";
import type { Release, RtpAlarm } from "./schema";

export function AlarmState({ alarm }: { alarm: RtpAlarm }) {
  return <State tone="act">{alarm.suspended ? "suspended" : alarm.kind}</State>;
}

/** The RTP alarms of a release, with their evidence and the next steps. */
export function Alarms({ release: { game, version, alarms = [] } }: { release: Release }) {
  if (alarms.length === 0) return null;
  return (
    <>
      <h2>
        RTP alarms of {game} {version}
      </h2>
      <Table
        label={`RTP alarms of ${game} ${version}`}
        head={["Mode", "State", "Since (UTC)", "Evidence"]}
        rows={alarms.map((alarm) => [
          alarm.mode,
          alarm.mode,
          <AlarmState alarm={alarm} />,
          moment(alarm.atMs),
          <div class="reason">{alarm.reason}</div>,
        ])}
      />
      <p class="quiet">
        Only a suspended mode refuses new rounds, and its open rounds can still be finished. Look for the cause with{" "}
        <code>{`edgereel studio check ${game}@${version}`}</code>. An administrator can then roll the release back,
        retire it, or clear the alarm.
      </p>
    </>
  );
}
