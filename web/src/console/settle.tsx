import { money } from "../common/format";
import type { Api } from "./api";
import { Change } from "./change";
import type { OutboxItem } from "./schema";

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

/** Records one of the two approvals that end an item. */
export function Settle({ api, item, onClose }: { api: Api; item: OutboxItem; onClose: (result: string) => void }) {
  const { wallet, transactionId, kind } = item;
  const offered = item.approver ? [item.settlement] : kind === "bet" ? ["remove", "cancel"] : ["remove"];
  const what = `the ${kind === "cancel" ? "refund" : kind} of ${money(item.amountMinor, item)}`;
  return (
    <Change
      title={`Settle ${transactionId}`}
      onClose={onClose}
      prepare={(field) => {
        const [settlement, approver, reason] = [field("settlement"), field("approver"), field("reason")];
        return {
          question:
            settlement === "cancel"
              ? `Cancel ${what}? Confirm only if its round was never played.`
              : `Remove ${what}? The first approval stops it from being sent. The casino should pay by hand only after that.`,
          send: async () => {
            const request = { wallet, transactionId, settlement, approver, reason };
            const { settled } = await api.any("OutboxService/SettleOutboxItem", request);
            return settled ? `${transactionId} is settled.` : `${transactionId} now needs a second approver.`;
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
