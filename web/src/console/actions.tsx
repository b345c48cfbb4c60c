import { useRef, useState } from "preact/hooks";
import { moment, money, plural } from "../common/format";
import { usePoll } from "../common/poll";
import { type Api, Refusal } from "./api";
import { Change } from "./change";
import { isTime, limitName, limitValue } from "./limits";
import { Missing } from "./missing";
import type { Wallet } from "./schema";

interface Props {
  api: Api;
  wallet: Wallet;
  player: string;
  title: string;
  onClose: (result: string) => void;
}

const dayMS = 86_400_000;

/** Parses a decimal into units of 10^-exponent. It takes no commas, which mean different things to different people. */
function parseDecimal(text: string, exponent: number): bigint {
  const [, whole, fraction = ""] = /^(\d{1,18})(?:\.(\d+))?$/.exec(text) ?? [];
  if (!whole || fraction.length > exponent)
    throw new Error(`Instead of "${text}", enter a number such as ${(1500).toFixed(exponent)}.`);
  return BigInt(whole + fraction.padEnd(exponent, "0"));
}

const termDays = {
  "1 day": 1,
  "1 week": 7,
  "6 weeks": 42,
  "6 months": 184,
  "1 year": 366,
  "5 years": 1827,
  "No end": 0,
};

function Exclude({ api, wallet, player, ...form }: Props) {
  return (
    <Change
      {...form}
      prepare={(field, key) => {
        const [days, selfExclusion] = [Number(field("days")), field("kind") === "self"];
        const untilMs = String(days && Date.now() + days * dayMS);
        const term = days ? `until ${moment(untilMs)} UTC` : "with no end";
        return {
          question: selfExclusion
            ? `Exclude ${player} ${term}? Nobody can undo or shorten a self-exclusion.`
            : `Block ${player} ${term}?`,
          send: async () => {
            // The player's id comes from the link, which could name someone else.
            const { wallets } = await api.any("ProtectionService/ListBlocks", { player });
            if (!wallets.includes(wallet.wallet)) throw new Refusal("the wallet is another player's", "wrong_player");
            const by = { person: api.claims.person, reason: field("reason") };
            await api.any("OperatorService/BlockPlayer", { player, key, untilMs, selfExclusion, ...by });
            return `The player is ${selfExclusion ? "excluded" : "blocked"} ${term}.`;
          },
        };
      }}
    >
      <label>
        Kind
        <select name="kind">
          <option value="self">Self-exclusion</option>
          <option value="block">Block that staff can lift</option>
        </select>
      </label>
      <label>
        Term
        <select name="days" required>
          <option value="">Choose</option>
          {Object.entries(termDays).map(([name, days]) => (
            <option key={name} value={days}>
              {name}
            </option>
          ))}
        </select>
      </label>
    </Change>
  );
}

const limitFields = {
  daily_loss: "dailyLossMinor",
  weekly_loss: "weeklyLossMinor",
  monthly_loss: "monthlyLossMinor",
  session_time: "sessionTimeMs",
  stake_cap: "stakeCapMinor",
  reality_check_interval: "realityCheckIntervalMs",
} as const;

function SetLimit({ api, wallet, title, onClose }: Props) {
  const [kind, setKind] = useState<keyof typeof limitFields>("daily_loss");
  return (
    <Change
      title={title}
      onClose={onClose}
      prepare={(field, key) => {
        const [text, name] = [field("value"), limitName(kind).toLowerCase()];
        const value = String(isTime(kind) ? parseDecimal(text, 0) * 60_000n : parseDecimal(text, wallet.exponent));
        const request = { wallet: wallet.wallet, currency: wallet.currency, key, reason: field("reason") };
        return {
          question: value === "0" ? `Remove the ${name}?` : `Set the ${name} to ${limitValue(kind, value, wallet)}?`,
          send: async () => {
            const after = await api.any("ProtectionService/SetLimits", { ...request, [limitFields[kind]]: value });
            const limit = after.wallet.limits.find((l) => l.kind === kind);
            return limit && limit.pendingAtMs !== "0"
              ? `The change allows more play, so it cannot apply before ${moment(limit.pendingAtMs)} UTC.`
              : `The ${name} is now ${limitValue(kind, limit?.value ?? "0", wallet)}.`;
          },
        };
      }}
    >
      <label>
        Kind
        <select value={kind} onChange={(event) => setKind(event.currentTarget.value as typeof kind)}>
          {Object.keys(limitFields).map((one) => (
            <option key={one} value={one}>
              {limitName(one)}
            </option>
          ))}
        </select>
      </label>
      <label>
        {isTime(kind) ? "Minutes" : wallet.currency} (0 for none)
        <input name="value" inputMode="decimal" size={14} autocomplete="off" required />
      </label>
    </Change>
  );
}

function Grant({ api, wallet, title, onClose }: Props) {
  const listed = usePoll("", 600_000, () => api.any("PlayerService/ListGames", {}));
  return (
    <Change
      title={title}
      onClose={onClose}
      prepare={(field, grantId) => {
        const request = {
          wallet: wallet.wallet,
          currency: wallet.currency,
          grantId,
          games: [field("game")],
          rounds: Number(field("rounds")),
          stakeMinor: String(parseDecimal(field("stake"), wallet.exponent)),
          maxWinMinor: String(parseDecimal(field("maxWin") || "0", wallet.exponent)),
          expiresAtMs: String(Date.now() + Number(field("days")) * dayMS),
          reason: field("reason"),
        };
        const rounds = `${plural(request.rounds, "free round")} of ${field("game")} at ${money(request.stakeMinor, wallet)}`;
        const totalMinor = BigInt(request.stakeMinor) * BigInt(request.rounds);
        return {
          question: `Grant ${rounds}? The stakes total ${money(totalMinor, wallet)}.`,
          send: () => api.any("PromotionService/GrantFreeRounds", request).then(() => `Granted ${rounds}.`),
        };
      }}
    >
      <Missing from={listed} what="The games are not available" />
      <label>
        Game
        <select name="game" required>
          {listed.value?.games.map(({ id, enabled }) => enabled && <option key={id}>{id}</option>)}
        </select>
      </label>
      <label>
        Rounds <input name="rounds" type="number" min={1} max={10_000} required />
      </label>
      <label>
        Stake ({wallet.currency}) <input name="stake" inputMode="decimal" size={10} autocomplete="off" required />
      </label>
      <label>
        Maximum win (optional) <input name="maxWin" inputMode="decimal" size={16} autocomplete="off" />
      </label>
      <label>
        Days valid <input name="days" type="number" min={1} max={365} defaultValue="7" required />
      </label>
    </Change>
  );
}

const actions = [
  { title: "Exclude the player", permission: "protection", Form: Exclude },
  { title: "Set a limit", permission: "protection", Form: SetLimit },
  { title: "Grant free rounds", permission: "promotions", Form: Grant },
] as const;

/** The changes that the token may make. `current` is undefined while the wallet cannot be read. */
export function Actions({ api, current, player }: { api: Api; current: Wallet | undefined; player: string }) {
  const [open, setOpen] = useState<(typeof actions)[number]>();
  const [result, setResult] = useState("");
  // A form must outlast a failover, or its idempotency key would be lost.
  const last = useRef(current);
  last.current = current ?? last.current;
  if (!last.current) return null;
  const close = (text: string) => {
    setResult(text);
    setOpen(undefined);
  };
  if (open) return <open.Form api={api} wallet={last.current} player={player} title={open.title} onClose={close} />;
  return (
    <div class="row">
      {actions
        .filter(({ permission, Form }) => api.can(permission) && (player || Form !== Exclude))
        .map((action) => (
          <button key={action.title} type="button" onClick={() => setOpen(action)}>
            {action.title}
          </button>
        ))}
      {!player && api.can("protection") && <span class="quiet">To exclude the player, search for their id.</span>}
      <span role="status">{result}</span>
    </div>
  );
}
