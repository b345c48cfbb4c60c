import { moment, money } from "../common/format";
import type { Api } from "./api";
import { Change } from "./change";
import type { OutboxItem, SettleOutboxItemResponse } from "./schema";

const overdueMS = 3_600_000;

/** Reports whether the token could settle an item. The ledger decides. */
export function canSettle(api: Api, { operator, kind, status, createdAtMs }: OutboxItem): boolean {
  if (!api.can("payments") || api.claims.operator !== operator) return false;
  if (status === "refused" || status === "in_doubt" || status === "held") return true;
  return kind !== "bet" && Date.now() - Number(createdAtMs) >= overdueMS;
}

const choices: Record<string, string> = {
  remove: "Remove the item",
  cancel: "Cancel and refund the bet",
};

/** Describes an item's first approval. */
export function describeApproval({ approver, settlement, approvedAtMs, approvalReason }: OutboxItem): string {
  const details = Number(approvedAtMs) ? ` at ${moment(approvedAtMs)} UTC: "${approvalReason}"` : "";
  return `${approver} has approved "${settlement}"${details}.`;
}

function describeResult(id: string, settlement: string, { settled, repeat, item }: SettleOutboxItemResponse): string {
  if (settled && settlement === "cancel") return `${id} is settled. Its cancellation now waits for the casino.`;
  if (settled) return `${id} is settled. The casino is sent nothing more for it.`;
  if (!repeat) return `${id} is no longer sent, and now needs a second approver.`;
  const repeated = "You had already given this approval, and it stays as it was.";
  return item ? `${repeated} ${describeApproval(item)} Someone else must give the second.` : repeated;
}

/** Records one of the two approvals that end an item. */
export function Settle({ api, item, onClose }: { api: Api; item: OutboxItem; onClose: (result: string) => void }) {
  const { wallet, transactionId, kind } = item;
  const offered = item.approver ? [item.settlement] : kind === "bet" ? ["remove", "cancel"] : ["remove"];
  const what = `the ${kind === "cancel" ? "refund" : kind} of ${money(item.amountMinor, item)}`;
  const cancelQuestion = `Cancel ${what}? Confirm only if its round was never played.`;
  const removeQuestion = item.approver
    ? `Remove ${what}? ${describeApproval(item)} Confirm only if the casino has put the player's account right.`
    : `Remove ${what}? The first approval stops it from being sent. The casino should pay by hand only after that.`;
  return (
    <Change
      title={`Settle ${transactionId}`}
      onClose={onClose}
      prepare={(field) => {
        const [settlement, approver, reason] = [field("settlement"), field("approver"), field("reason")];
        return {
          question: settlement === "cancel" ? cancelQuestion : removeQuestion,
          send: async () => {
            const request = { wallet, transactionId, settlement, approver, reason };
            return describeResult(transactionId, settlement, await api.any("OutboxService/SettleOutboxItem", request));
          },
        };
      }}
    >
      <label>
        Settlement
        <select name="settlement">
          {offered.map((one) => (
            <option key={one} value={one}>
              {choices[one]}
            </option>
          ))}
        </select>
      </label>
      {!api.claims.personal && (
        <label>
          Your name <input name="approver" size={16} maxLength={64} autocomplete="off" required />
        </label>
      )}
    </Change>
  );
}
