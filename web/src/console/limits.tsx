import type { ComponentChild } from "preact";
import { type Currency, moment, money, plural } from "../common/format";
import { Table } from "../common/parts";
import type { Api } from "./api";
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

function quantity(kind: string, value: string, currency: Currency): string {
  if (kind === "higher_stakes") return "allowed";
  return isTime(kind) ? plural(Number(value) / 60_000, "minute") : money(value, currency);
}

export const limitValue = (kind: string, value: string, currency: Currency) =>
  value === "0" ? "none" : quantity(kind, value, currency);

export const limitFields: Record<string, string> = {
  daily_loss: "dailyLossMinor",
  weekly_loss: "weeklyLossMinor",
  monthly_loss: "monthlyLossMinor",
  session_time: "sessionTimeMs",
  stake_cap: "stakeCapMinor",
  reality_check_interval: "realityCheckIntervalMs",
};

/** A wallet that another one's loss limit closes also lists the pending end of that limit. */
export const hasOwnIncrease = (limit: PlayerLimit) =>
  limit.pendingAtMs !== "0" && !(limit.limitedIn && limit.pendingValue === "0");

/** Requests a value for a limit, and describes what the node made of it. */
export async function setLimit(
  api: Api,
  wallet: Wallet,
  kind: string,
  value: string,
  request: { key: string; reason: string; confirm?: boolean },
): Promise<string> {
  const change = { wallet: wallet.wallet, currency: wallet.currency, [limitFields[kind] ?? kind]: value };
  const after = await api.any("ProtectionService/SetLimits", { ...change, ...request });
  const limit = after.wallet.limits.find((l) => l.kind === kind);
  if (!limit || !hasOwnIncrease(limit))
    return `The ${limitName(kind).toLowerCase()} is now ${limitValue(kind, limit?.value ?? "0", wallet)}.`;
  const then = limit.needsConfirmation ? "The player must confirm it after that time." : "It then applies by itself.";
  return `The change allows more play, so it cannot apply before ${moment(limit.pendingAtMs)} UTC. ${then}`;
}

function pendingChange(limit: PlayerLimit, currency: Currency): string {
  if (limit.pendingAtMs === "0") return "";
  const when = limit.needsConfirmation ? "if the player confirms it after" : "from";
  return `${limitValue(limit.kind, limit.pendingValue, currency)} ${when} ${moment(limit.pendingAtMs)}`;
}

export function Limits({ wallet, actions }: { wallet: Wallet; actions: (limit: PlayerLimit) => ComponentChild }) {
  return (
    <Table
      label="Limits"
      head={["Limit", "#Value", "#Used", "Resets (UTC)", "Pending change (UTC)", "Action"]}
      empty="The wallet has no limits."
      rows={wallet.limits.map((limit) => [
        limit.kind,
        limitName(limit.kind),
        limit.limitedIn ? `set only in ${limit.limitedIn}` : limitValue(limit.kind, limit.value, wallet),
        limit.resetsAtMs !== "0" && quantity(limit.kind, limit.used, wallet),
        limit.resetsAtMs !== "0" && moment(limit.resetsAtMs),
        pendingChange(limit, wallet),
        actions(limit),
      ])}
    />
  );
}
