import type { Bet, Game, PlayResponse, Session } from "@edgereel/client";
import { type AutoplayLimits, Controls, choicesOf, modeLabel, type Purchase } from "@edgereel/client/game";
import { actionsOf, costOf, exactCostOf } from "@edgereel/client/page";
import type { ComponentChildren } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { hueOf, rolesOf, sampleOf } from "../screen/symbols";
import { Meters, ScreenView, WinList } from "../screen/view";
import { describeOwed } from "./advice";
import { Banner, useBonus } from "./bonus";
import { AutoplayDialog, PurchaseDialog } from "./confirm";
import { Trouble } from "./connection";
import { Dialog } from "./dialog";
import { useDisplay } from "./display";
import { useSpaceBar, useStrayClickFilter } from "./input";
import { PotBar, Prize } from "./jackpot";
import { Postpone, useNotice } from "./notices";
import { describeFeature, describePrize } from "./outcome";
import { Limits, Position, useSeconds } from "./protection";
import { Rounds } from "./rounds";
import { RulesText, useRules } from "./rules";
import type { PlayState } from "./state";
import { t } from "./texts";
import { WagerFields } from "./wager";

/** How long Autoplay shows each result. */
const autoPauseMS = 500;
/** How long a bonus shows a step that pays. */
const bonusWinPauseMS = 1400;

interface Props {
  state: PlayState;
  game: Game;
  session: Session;
  /** The content of the bar above the reels. */
  children: ComponentChildren;
}

/** A dialog that the player has opened. */
type Panel = "rules" | "history" | "autoplay" | { purchase: Purchase; answer: (confirmed: boolean) => void };

/** The session knows a step's outcome before the reels stop. This delayed copy does not reveal it early. */
function useSettled({ state, session }: Props, controls: Controls) {
  const current = {
    round: session.openRound,
    wager: controls.wager,
    fixed: controls.fixed,
    purchases: controls.purchases,
    spinBet: controls.spin(),
    freeLeft: session.freeRounds.reduce((sum, grant) => sum + grant.roundsLeft, 0),
    netMinor: session.realityCheck.netMinor,
  };
  const settled = useRef(current);
  if (!state.spinning) settled.current = current;
  return settled.current;
}

export function Slot(props: Props) {
  const { state, game, session, children } = props;
  const { money } = state;
  const [controls] = useState(() => new Controls(props, { antes: true }));
  controls.freeRoundsPostponed = state.current?.seen.postpones(session.freeRounds) ?? false;
  const { round, wager, fixed, purchases, spinBet, freeLeft, netMinor } = useSettled(props, controls);
  const display = useDisplay(state, game, session);
  const { rules, absence, current = game } = useRules(state, game, session);
  const [panel, setPanel] = useState<Panel>();
  const closePanel = () => setPanel(undefined);
  const showHistory = () => {
    state.refresh();
    setPanel("history");
  };
  const cost = exactCostOf(game, wager);
  const price = round || wager.grantId || cost === wager.stakeMinor ? "" : money(cost);
  const notice = useNotice(state, session, controls, { wager, cost }, () => setPanel("history"));
  const covered = Boolean(panel || notice);
  const dropStrayClick = useStrayClickFilter(covered);
  const buttons = useRef<HTMLDivElement>(null);
  const focus = (selector: string) => buttons.current?.querySelector<HTMLElement>(selector)?.focus();
  const choices = choicesOf(game, round, rules);
  const choosing = !spinBet && choices.length > 0;
  const { autoplayLeft } = controls;
  useSeconds();

  const step = async (bet: Bet): Promise<PlayResponse | undefined> => {
    if (!state.canPlay) return undefined;
    // A check can fall due after the last render, for example while the device sleeps.
    if (!session.openRound && session.realityCheck.due) {
      state.onChange();
      return undefined;
    }
    const charged = "action" in bet ? wager : bet;
    display.spin();
    bonus.setStarted(true);
    const played = await state.step(session, bet, charged.grantId ? 0n : exactCostOf(game, charged), display.stop);
    if (!played) bonus.setStarted(false);
    return played;
  };
  const mayAutoplay = !session.rules?.presentation?.noAutoplay;
  const freeStep = mayAutoplay && round && !round.frozen && !autoplayLeft ? spinBet : undefined;
  const pauseMS = round && session.last?.winMinor ? bonusWinPauseMS : autoPauseMS;
  const bonus = useBonus(freeStep && state.canPlay && !covered ? () => void step(freeStep) : undefined, pauseMS);
  const stopAutoplay = () => {
    controls.stopAutoplay();
    bonus.setStarted(false);
    state.onChange();
  };
  const spin = () => {
    if (covered) return;
    if (autoplayLeft)
      stopAutoplay(); // a spin of the player's own would not count towards its limits
    else if (spinBet) void step(spinBet);
    else if (choosing) focus(".choices");
    else if (round)
      void step({ action: 0 }); // the round is frozen, and the rejection says so
    else focus(".buy");
  };
  const choose = (bet: Bet) => {
    focus(".spin");
    void step(bet);
  };
  const buy = async (mode: string) => {
    if (!state.canPlay || covered) return;
    const bet = await controls.buy(mode, (purchase) => new Promise((answer) => setPanel({ purchase, answer })));
    closePanel();
    if (bet) await step(bet);
  };
  const startAutoplay = (limits?: AutoplayLimits) => {
    if (limits) controls.startAutoplay(limits);
    closePanel();
  };
  state.lobby.onFollow = stopAutoplay;
  state.onOtherWindow = stopAutoplay;
  controls.onAutoplayEnd = (reason) => state.tell(t(`autoplay_${reason}`));
  useSpaceBar(spin);
  useLayoutEffect(() => {
    if (wager.grantId) state.tell(""); // the refusal was that of another bet
  }, [wager.grantId]);
  useLayoutEffect(() => {
    if (autoplayLeft && (covered || state.lobby.paused)) stopAutoplay();
  });
  // useEffect would clear the timer one frame after Stop is pressed, which could let another spin start.
  useLayoutEffect(() => {
    const play = () => controls.autoplayStep(step).then(() => state.onChange());
    const timer = autoplayLeft > 0 && !state.busy ? setTimeout(play, pauseMS) : 0;
    return () => clearTimeout(timer);
  }, [autoplayLeft, state.busy, round]);

  const [jackpot, latest] = [state.jackpotOf(game), display.steps.at(-1)];
  const prize = display.text ? latest?.jackpot : undefined;
  const unpaid = display.text && state.unpaid(latest?.round);
  const look = { won: display.won, money, names: rules?.symbols };
  const feature = display.text && display.shown && describeFeature(display.shown, rules);
  const mayGamble = actionsOf(game, round).some(({ name }) => name === "gamble");
  const hasFree = Boolean(wager.grantId) || (controls.freeRoundsPostponed && freeLeft > 0);
  return (
    <section class="stage" aria-label={t("game")} style={{ "--hue": String(hueOf(game.id, display.bonus)) }}>
      <div class="top">
        {children}
        <button type="button" onClick={() => setPanel("rules")}>
          {t("rules")}
        </button>
        {state.launched && (
          <button type="button" onClick={showHistory}>
            {t("history")}
          </button>
        )}
      </div>
      <div class="machine">
        {jackpot && <PotBar state={state} jackpot={jackpot} free={Boolean(wager.grantId)} />}
        {display.bonus && (
          <Banner
            shown={display.shown}
            rules={rules}
            open={latest?.roundOpen ?? true}
            mayGamble={mayGamble}
            money={money}
          />
        )}
        <Meters shown={display.shown} rules={rules} />
        <ScreenView {...look} game={game.id} shown={display.shown} bonus={Boolean(display.bonus)} reels={display.reels}>
          {prize && display.won && latest?.costMinor && prize.prizeMinor > latest.costMinor ? (
            <Prize state={state} prize={prize} open={latest.roundOpen} />
          ) : null}
          {!display.shown && sampleOf(game.id).length === 0 && <p class="cover">{game.name || game.id}</p>}
        </ScreenView>
        <WinList {...look} shown={display.text ? display.shown : undefined} />
      </div>
      <p role="status" class={display.won ? "outcome won" : "outcome"}>
        {round || spinBet || purchases.length > 0 ? display.text : t("noBets")}
        {/* Preact recreates empty text nodes on each render, which can make a screen reader repeat the result. */}
        {feature ? <small> · {feature}</small> : null}
        {unpaid ? <small> · {t("paymentPending")}</small> : null}
        {prize && <small class="with-prize"> {describePrize(prize, money, state.tierName)}</small>}
      </p>
      <p class="facts">
        {state.launched?.demo && <span class="badge">{t("demo")}</span>}
        {hasFree && <span class="badge">{t("freeRoundsLeft", { count: freeLeft })}</span>}
        {hasFree && !round && !notice && <Postpone state={state} controls={controls} />}
        <Position state={state} session={session} netMinor={netMinor} />
      </p>
      <div class="controls" ref={buttons} onClickCapture={dropStrayClick}>
        {/* Choices never take Spin's place, so that one tap too many does not pick a gamble. */}
        {choosing && (
          <fieldset class="choices" aria-label={t("choose")} tabIndex={-1}>
            {choices.map(({ label, description, bet }, i) => (
              <button key={i} type="button" class="choice" aria-disabled={state.busy} onClick={() => choose(bet)}>
                <b>{label}</b> <small>{description}</small>
              </button>
            ))}
          </fieldset>
        )}
        <p class="balance">
          {t("balance")} <b class="figure">{money(state.balanceMinor)}</b>
        </p>
        <WagerFields state={state} controls={controls} rules={rules} wager={wager} fixed={fixed} />
        {purchases.map(({ mode, price }) => (
          <button key={mode} type="button" class="buy" aria-disabled={state.busy} onClick={() => buy(mode)}>
            <bdi>{modeLabel(rules, mode).label}</bdi> <b>{money(price)}</b>
          </button>
        ))}
        <div class="actions">
          {freeStep && (
            <button type="button" class="auto" onClick={bonus.toggle}>
              {t(bonus.running ? "pause" : "playOn")}
            </button>
          )}
          {mayAutoplay && !freeStep && (
            <button
              type="button"
              class="auto"
              disabled={!spinBet}
              onClick={() => (autoplayLeft ? stopAutoplay() : state.busy || setPanel("autoplay"))}
            >
              {autoplayLeft ? t("stop", { count: autoplayLeft }) : t("autoplay")}
            </button>
          )}
          <button type="button" class={spinBet ? "spin" : "spin waiting"} aria-disabled={state.busy} onClick={spin}>
            {choosing ? t("choose") : (choices[0]?.label ?? t(wager.grantId ? "freeRound" : "spin"))}
            {price && <small> {price}</small>}
          </button>
        </div>
      </div>
      <p aria-live="polite" class="owed">
        {describeOwed(state.owed, session, money) || null}
      </p>
      <Trouble state={state} />
      {notice}
      {panel === "rules" && (
        <Dialog title={t("rules")} close={[t("close"), closePanel]}>
          <RulesText
            game={current}
            jackpot={jackpot}
            roles={display.shown?.screens[0]?.roles ?? rolesOf(game.id)}
            rules={rules}
            absence={absence}
            stakeMinor={wager.stakeMinor}
            money={money}
          />
        </Dialog>
      )}
      {panel === "history" && (
        <Dialog title={t("history")} close={[t("close"), closePanel]}>
          {!state.launched?.demo && <Limits state={state} session={session} />}
          <Rounds state={state} game={game} session={session} />
        </Dialog>
      )}
      {panel === "autoplay" && (
        <AutoplayDialog
          money={money}
          stakeMinor={price ? costOf(game, wager) : wager.stakeMinor}
          free={Boolean(wager.grantId)}
          answer={startAutoplay}
        />
      )}
      {typeof panel === "object" && (
        <PurchaseDialog {...panel} money={money} mode={modeLabel(rules, panel.purchase.mode)} />
      )}
    </section>
  );
}
