import type { Game, Jackpot, Session } from "@edgereel/client";
import { loadRules, modeLabel, payOf, type Rules } from "@edgereel/client/game";
import { costOf, exactCostOf } from "@edgereel/client/page";
import { Fragment } from "preact";
import { useEffect, useState } from "preact/hooks";
import { Icon } from "../screen/icon";
import { type Roles, symbolsOf } from "../screen/symbols";
import type { PlayState } from "./state";
import { directed, language, t } from "./texts";

interface Loaded {
  rules?: Rules | undefined;
  /** The game with its current RTP, which includes an active jackpot's share. */
  current?: Game | undefined;
  /** What to show if there are no rules. */
  absence: "loading" | "notLoaded" | "noRules";
}

const retryMS = 5000;

/** Loads the rules, and again whenever another release plays a step or the jackpot's terms change. */
export function useRules(state: PlayState, game: Game, session: Session): Loaded {
  const { player, launched } = state;
  const { status, pool } = state.jackpotOf(game) ?? {};
  const terms = String([status, pool?.tiers.map(Object.values)]);
  const [loaded, setLoaded] = useState<Loaded>({ absence: "loading" });
  const moduleDigest = (session.openRound ?? session.last ?? launched)?.moduleDigest || game.digest;
  useEffect(() => {
    const abort = new AbortController();
    const load = async () => {
      if (abort.signal.aborted) return;
      const read = await loadRules({ player, session, game, language, moduleDigest }, abort);
      const games = pool || game.jackpotPool ? await player.games(abort) : undefined;
      const current = games?.effect === "applied" ? games.value.find(({ id }) => id === game.id) : undefined;
      if (abort.signal.aborted) return;
      setLoaded(
        read.effect === "applied" ? { rules: read.value, current, absence: "noRules" } : { absence: "notLoaded" },
      );
      if (read.effect === "not_applied_retryable") setTimeout(load, retryMS);
    };
    void load();
    return () => abort.abort();
  }, [moduleDigest, terms]);
  return loaded;
}

interface Priced {
  game: Game;
  roles: Roles;
  stakeMinor: bigint;
  money: PlayState["money"];
}

/** Returns a mode's RTP at a cost. The jackpot adds nothing for the part above its pool's limit. */
function rtpAt(costMinor: bigint, mode: Game["modes"][number], game: Game, jackpot: Jackpot | undefined): number {
  if (!jackpot || !game.jackpotRtp) return Number(mode.rtp);
  const listedShare = Number(mode.jackpotRtp);
  const counted = Math.min(1, Number(jackpot.maxCostMinor) / Number(costMinor));
  return Number(mode.rtp) - listedShare + Number(jackpot.rtp) * counted;
}

type Described = Loaded & Priced & { jackpot: Jackpot | undefined };

export function RulesText({ game, jackpot, rules, roles, absence, stakeMinor, money }: Described) {
  const percent = new Intl.NumberFormat(language, { style: "percent", minimumFractionDigits: 2 });
  const choices = [...(rules?.actions.values() ?? [])]
    .flatMap((action) => [action, ...(action.choices ?? [])])
    .filter(({ description }) => description);
  return (
    <>
      {rules ? (
        <PayTable game={game} rules={rules} roles={roles} stakeMinor={stakeMinor} money={money} />
      ) : (
        <p>{t(absence)}</p>
      )}
      {rules?.sections.map(({ title, paragraphs, language = rules.language }, i) => (
        <div key={i} lang={language} dir="auto">
          <h3>{title}</h3>
          {paragraphs.map((text, n) => (
            <p key={n}>{directed(text)}</p>
          ))}
        </div>
      ))}
      {choices.length > 0 && <h3>{t("choices")}</h3>}
      {choices.map(({ label, description }, i) => (
        <p key={i} lang={rules?.language} dir="auto">
          <b>{label}.</b> {description}
        </p>
      ))}
      <Paylines lines={rules?.lines ?? []} />
      <h3>{t("modes")}</h3>
      {game.modes.map((mode) => (
        <p key={mode.name}>
          <bdi lang={rules?.language}>
            <b>{modeLabel(rules, mode.name).label}.</b> {modeLabel(rules, mode.name).description}
          </bdi>{" "}
          {t("modeFigures", {
            cost: money(exactCostOf(game, { mode: mode.name, stakeMinor })),
            rtp: percent.format(rtpAt(costOf(game, { mode: mode.name, stakeMinor }), mode, game, jackpot)),
            top: mode.maxWinX.toLocaleString(language),
          })}
        </p>
      ))}
      <h3>{t("interruptions")}</h3>
      <p>{t("interruptionsText")}</p>
    </>
  );
}

function PayTable({ game, rules, roles, stakeMinor, money }: Priced & { rules: Rules }) {
  if (rules.payTable.length === 0) return null;
  const unpaid = [...new Set([...symbolsOf(game.id), ...rules.symbols.keys()])].filter(
    (s) => roles.has(s) && !rules.payTable.some(({ symbol }) => symbol === s),
  );
  const entries = [...unpaid.map((symbol) => ({ symbol, pays: [] })), ...rules.payTable].map((entry) => ({
    ...entry,
    role: roles.get(entry.symbol),
  }));
  return (
    <>
      <h3>{t("payTable", { stake: money(stakeMinor) })}</h3>
      <ul class="pays">
        {entries.map(({ symbol, pays, role }, i) => (
          <li key={i}>
            <span>
              <Icon symbol={symbol} name={rules.symbols.get(symbol)} />
              {rules.symbols.get(symbol) ?? symbol}
              {role && <b>{t(role)}</b>}
            </span>
            <dl>
              {pays.map((pay, n) => (
                <Fragment key={n}>
                  <dt>{pay.count.replace("-", "–")}</dt>
                  <dd>{money(payOf(pay, stakeMinor))}</dd>
                </Fragment>
              ))}
            </dl>
          </li>
        ))}
      </ul>
    </>
  );
}

function Paylines({ lines }: { lines: number[][] }) {
  if (lines.length === 0) return null;
  const height = Math.max(...lines.flat()) + 1;
  return (
    <>
      <h3>{t("paylines")}</h3>
      <div class="paylines">
        {lines.map((rows, i) => (
          <div key={i}>
            {i + 1}
            <svg
              role="img"
              viewBox={`0 0 ${rows.length} ${height}`}
              aria-label={t("payline", { number: i + 1, rows: rows.map((row) => row + 1).join(", ") })}
            >
              {rows.map((row, reel) => (
                <rect key={reel} x={reel + 0.1} y={row + 0.1} width="0.8" height="0.8" rx="0.15" />
              ))}
            </svg>
          </div>
        ))}
      </div>
    </>
  );
}
