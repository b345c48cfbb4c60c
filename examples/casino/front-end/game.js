import {
  english,
  exactCostOf,
  explain,
  fractionsOf,
  freeBet,
  launch,
  modesAt,
  needsRelaunch,
  playUntilKnown,
  roundWinOf,
  stakesOf,
} from "@edgereel/client/page";
import { drawReels, notify, pause, ui } from "./view.js";

const spinMS = 600;
const overdueMS = 3000;

const launched = await launch();
const { lobbyURL } = launched.value ?? launched;
for (const link of document.querySelectorAll(".lobby")) Object.assign(link, { href: lobbyURL, hidden: !lobbyURL });
if (launched.effect !== "applied") {
  await notify(explain(launched), needsRelaunch(launched));
  location.reload();
} else {
  run(launched.value);
}

function run({ session, game, wallet, money, language, demo, followRelease }) {
  const { realityCheck } = session;
  let { balanceMinor } = wallet;
  let { netMinor } = realityCheck;
  let stakeMinor = stakesOf(game, session.rules).defaultMinor;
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
  }

  /** Draws the round that was open before a reload, or that another window has started. */
  function resume() {
    Object.assign(ui.outcome, { textContent: "Ready to play", className: "" });
    if (session.openRound && session.last) showStep(session.last, chargeFor(session.openRound));
  }

  function showControls() {
    const { openRound, rules } = session;
    const free = freeBet(game, session);
    const fixed = openRound ?? free;
    const { levelsMinor } = stakesOf(game, rules);
    if (!levelsMinor.includes(stakeMinor)) stakeMinor = levelsMinor[0] ?? stakeMinor;
    const stakes = fixed ? [fixed.stakeMinor] : levelsMinor;
    ui.stake.replaceChildren(...stakes.map((level) => new Option(money(level), level, false, level === stakeMinor)));
    ui.stake.disabled = Boolean(fixed);
    ui.buy.hidden = Boolean(fixed) || !modesAt(game, rules, stakeMinor).some(({ name }) => name === "buy");
    ui.buy.textContent = `Buy bonus ${money(exactCostOf(game, { mode: "buy", stakeMinor }))}`;
    ui.spin.textContent = openRound ? "Bonus spin" : free ? "Free round" : "Spin";
    ui.spin.disabled = ui.buy.disabled = false;
    const grant = session.freeRounds.find(({ grantId }) => grantId === free?.grantId);
    ui.badge.textContent = demo ? "Demo" : grant ? `${grant.roundsLeft} free` : "";
  }

  function showMoney() {
    ui.balance.textContent = money(balanceMinor);
    ui.position.textContent = `Net ${money(netMinor)} in ${Math.floor(realityCheck.elapsedMS / 60_000)} min`;
  }

  async function play(bet) {
    const round = session.openRound ?? bet;
    ui.spin.disabled = ui.buy.disabled = ui.stake.disabled = true;
    Object.assign(ui.outcome, { textContent: "", className: "" });
    ui.reels.className = "spinning";
    const overdue = setTimeout(() => ui.outcome.append(english.unknown), overdueMS);
    const [result] = await Promise.all([playUntilKnown(session, bet), pause(spinMS)]);
    clearTimeout(overdue);
    ui.reels.className = ui.outcome.textContent = "";
    if (result.effect === "applied") {
      [balanceMinor, netMinor] = [result.value.balanceMinor, realityCheck.netMinor];
      showStep(result.value, chargeFor(round));
      showMoney();
    } else {
      await notify(explain(result, { language }), needsRelaunch(result));
      await session.refresh();
      resume();
    }
    if (round.grantId && !session.openRound && !freeBet(game, session)) {
      await notify("Your free rounds are over. From now on, each spin is paid from your balance.");
    }
    await pause(Math.max(session.waitMS, spinMS));
    await followRelease();
    showControls();
  }

  async function click(mode) {
    if (session.openRound) return play({ action: 1 });
    if (!realityCheck.due) return play(freeBet(game, session) ?? { mode, stakeMinor });
    await notify(`Reality check: ${ui.position.textContent}.`);
    realityCheck.acknowledge();
  }

  ui.spin.onclick = () => click("base");
  ui.buy.onclick = () => click("buy");
  ui.stake.onchange = () => {
    stakeMinor = BigInt(ui.stake.value);
    showControls();
  };
  setInterval(showMoney, 1000);
  drawReels();
  resume();
  showMoney();
  showControls();
}
