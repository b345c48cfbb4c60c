import { CasinoBalance, Controls, Lobby, loadRules, payOf } from "@edgereel/client/game";
import {
  english,
  exactCostOf,
  explain,
  fractionsOf,
  launch,
  needsRelaunch,
  playUntilKnown,
  roundWinOf,
} from "@edgereel/client/page";
import { drawReels, notify, pause, ui } from "./view.js";

const spinMS = 600;
const overdueMS = 3000;

const launched = await launch();
const lobby = new Lobby(launched.value ?? launched);
for (const link of document.querySelectorAll(".lobby")) {
  Object.assign(link, { href: lobby.urls.exit, hidden: !lobby.urls.exit, onclick: (e) => lobby.follow("exit", e) });
}
Object.assign(ui.cashier, { href: lobby.urls.cashier, onclick: (e) => lobby.follow("cashier", e) });
if (launched.effect !== "applied") {
  await report(launched);
  location.reload();
} else {
  run(launched.value);
}

function report(failure, language) {
  const final = needsRelaunch(failure);
  if (final) lobby.stopped(failure.code);
  const cashier = failure.code === "insufficient_funds" && lobby.urls.cashier;
  return notify(explain(failure, { language }), { final, cashier });
}

function run({ player, session, game, wallet, money, language, demo, followRelease }) {
  const { realityCheck } = session;
  const controls = new Controls({ game, session });
  // If the casino keeps the balance, it may pay a win late.
  const casino = wallet.seamless ? new CasinoBalance(player, () => busy || takeFunds(casino), wallet) : undefined;
  let { balanceMinor, owed } = wallet;
  let { netMinor } = realityCheck;
  let busy = false;
  let explainedGrant;
  const chargeFor = (bet) => (bet.grantId ? 0n : exactCostOf(game, bet));

  function showStep(played, costMinor) {
    const screen = JSON.parse(new TextDecoder().decode(played.presentation) || "{}");
    const win = roundWinOf(played);
    const [sum, won] = [money(win), fractionsOf(win) > fractionsOf(costMinor)];
    drawReels(screen.grid);
    // A return that does not exceed the cost is not celebrated.
    ui.outcome.className = won ? "won" : "";
    if (played.incident) ui.outcome.textContent = "The game failed in this round. Please contact support.";
    else if (played.roundOpen) ui.outcome.textContent = `${sum} so far · Bonus spins left: ${screen.free_spins_left}`;
    else ui.outcome.textContent = won ? `Won ${sum}` : win ? `${sum} returned` : "No win";
    if (played.jackpot) ui.outcome.append(` · Including a jackpot of ${money(played.jackpot.prizeMinor)}`);
  }

  /** Draws the round that was open before a reload, or that another window has started. */
  function resume() {
    Object.assign(ui.outcome, { textContent: "Ready to play", className: "" });
    if (session.openRound && session.last) showStep(session.last, chargeFor(session.openRound));
  }

  function showControls() {
    if (busy) return;
    const { wager, fixed } = controls;
    const option = (level) => new Option(money(level), level, false, level === wager.stakeMinor);
    ui.stake.replaceChildren(...(fixed ? [wager.stakeMinor] : controls.stakes).map(option));
    ui.stake.disabled = fixed;
    const [purchase] = controls.purchases;
    ui.buy.hidden = !purchase;
    ui.buy.textContent = purchase && `Buy bonus ${money(purchase.price)}`;
    ui.spin.textContent = session.openRound ? "Bonus spin" : wager.grantId ? "Free round" : "Spin";
    ui.spin.disabled = ui.buy.disabled = ui.rules.disabled = lobby.paused;
    const grant = session.grant(wager.grantId);
    ui.badge.textContent = lobby.paused ? "Paused" : demo ? "Demo" : grant ? `${grant.roundsLeft} free` : "";
  }

  async function showRules() {
    const { value: rules } = await loadRules(launched.value);
    if (!rules) return notify("The rules are not available right now.");
    const prize = (pay) => `${pay.count} pay ${money(payOf(pay, controls.wager.stakeMinor))}`;
    const pays = rules.payTable.map(({ symbol, pays }) => `${symbol}: ${pays.map(prize).join(", ")}`);
    await notify([...rules.sections.flatMap(({ paragraphs }) => paragraphs), ...pays].join("\n\n"));
  }

  function takeFunds(funds) {
    balanceMinor = funds.balanceMinor;
    owed = funds.owed ?? [];
  }

  function showMoney() {
    const describe = ({ kind, amountMinor }) =>
      kind === "win"
        ? `The casino has yet to confirm paying ${money(amountMinor)}.`
        : `A bet of ${money(amountMinor)} is being cancelled.`;
    ui.balance.textContent = money(balanceMinor);
    ui.owed.textContent = owed.map(describe).join(" ");
    lobby.balance(balanceMinor);
    ui.position.textContent = `Net ${money(netMinor)} in ${Math.floor(realityCheck.elapsedMS / 60_000)} min`;
  }

  async function play(bet) {
    const round = session.openRound ?? bet;
    Object.assign(ui.outcome, { textContent: "", className: "" });
    ui.reels.className = "spinning";
    const overdue = setTimeout(() => ui.outcome.append(english.unknown), overdueMS);
    const [result] = await Promise.all([playUntilKnown(session, bet), pause(spinMS)]);
    clearTimeout(overdue);
    ui.reels.className = ui.outcome.textContent = "";
    if (result.effect === "applied") {
      casino?.played(result.value);
      takeFunds(casino ?? result.value);
      netMinor = realityCheck.netMinor;
      lobby.played(result.value);
      showStep(result.value, chargeFor(round));
      lobby.shown(result.value);
      showMoney();
    } else {
      void casino?.failed(result);
      await report(result, language);
      await session.refresh();
      resume();
    }
    if (round.grantId && round.grantId !== controls.wager.grantId) {
      const grant = session.grant(round.grantId);
      const total = grant ? ` They won ${money(grant.wonMinor)}.` : "";
      await notify(`Your free rounds are over.${total} Spin is paid from your balance.`);
    }
    await pause(Math.max(session.waitMS, spinMS));
    await followRelease();
  }

  /** Plays the bet that `choose` returns, unless the player has to read something first. */
  async function bet(choose) {
    const grant = session.grant(controls.wager.grantId);
    if (!session.openRound && realityCheck.due) {
      showMoney();
      await notify(`Reality check: ${ui.position.textContent}.`, { needsChoice: true });
      return realityCheck.acknowledge();
    }
    if (!session.openRound && grant && grant.grantId !== explainedGrant) {
      explainedGrant = grant.grantId;
      const expiry = new Date(Number(grant.expiresAtMs)).toLocaleString(language);
      const limit = grant.maxWinMinor ? ` They can win at most ${money(grant.maxWinMinor)}.` : "";
      return notify(`Your free rounds at ${money(grant.stakeMinor)} expire on ${expiry}.${limit}`);
    }
    const chosen = await choose();
    if (chosen && !lobby.paused) await play(chosen);
  }

  /** Disables the buttons while a task runs. */
  async function exclusively(task) {
    busy = ui.spin.disabled = ui.buy.disabled = ui.stake.disabled = ui.rules.disabled = true;
    await task();
    busy = false;
    if (casino) takeFunds(casino);
    showControls();
  }

  const confirmPrice = ({ price }) =>
    notify(`One bonus round costs ${money(price)}.`, { confirm: `Pay ${money(price)}` });
  ui.spin.onclick = () => exclusively(() => bet(() => controls.spin()));
  ui.buy.onclick = () => exclusively(() => bet(() => controls.buy("buy", confirmPrice)));
  ui.rules.onclick = () => exclusively(showRules);
  ui.stake.onchange = () => {
    controls.select({ stakeMinor: BigInt(ui.stake.value) });
    showControls();
  };
  lobby.onChange = showControls;
  lobby.ready();
  setInterval(showMoney, 1000);
  drawReels();
  resume();
  showMoney();
  showControls();
}
