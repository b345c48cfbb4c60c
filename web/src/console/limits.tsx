import { type Currency, moment, money, plural } from "../common/format";
import { Table } from "../common/parts";
import type { PlayerLimit, Wallet } from "./schema";

const names: Record<string, string> = {
  daily_loss: "Daily loss limit",
  weekly_loss: "Weekly loss limit",
  monthly_loss: "Monthly loss limit",
  session_time: "Session time limit",
  stake_cap: "Stake cap",
  reality_check_interval: "Reality check interval",
  higher_stakes: "Higher stakes",
};

export const limitName = (kind: string) => names[kind] ?? kind;
export const isTime = (kind: string) => kind === "session_time" || kind === "reality_check_interval";
export const isLoss = (kind: string) => kind.endsWith("_loss");

function quantity(kind: string, value: string, currency: Currency): string {
  if (kind === "higher_stakes") return "allowed";
  return isTime(kind) ? plural(Number(value) / 60_000, "minute") : money(value, currency);
}

export const limitValue = (kind: string, value: string, currency: Currency) =>
  value === "0" ? "none" : quantity(kind, value, currency);

function pendingChange(limit: PlayerLimit, currency: Currency): string {
  if (limit.pendingAtMs === "0") return "";
  const when = limit.needsConfirmation ? "if the player confirms it after" : "from";
  return `${limitValue(limit.kind, limit.pendingValue, currency)} ${when} ${moment(limit.pendingAtMs)}`;
}

export function Limits({ wallet }: { wallet: Wallet }) {
  return (
    <Table
      label="Limits"
      head={["Limit", "#Value", "#Used", "Resets (UTC)", "Pending change (UTC)"]}
      empty="The wallet has no limits."
      rows={wallet.limits.map((limit) => [
        limit.kind,
        limitName(limit.kind),
        limit.limitedIn ? `set only in ${limit.limitedIn}` : limitValue(limit.kind, limit.value, wallet),
        limit.resetsAtMs !== "0" && quantity(limit.kind, limit.used, wallet),
        limit.resetsAtMs !== "0" && moment(limit.resetsAtMs),
        pendingChange(limit, wallet),
      ])}
    />
  );
}
