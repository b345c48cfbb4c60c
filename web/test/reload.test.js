// Reloads the play page at every point of a round with a bonus and a jackpot, and compares it with the ledger.
import assert from "node:assert/strict";
import { test } from "node:test";
import { audit, button, operate, sees, spin, tab } from "./browser.js";
import { newCustomer } from "./customer.js";
import { denyStorage, holdStep, overHTTPS, release, reload } from "./interrupt.js";
import { inspect } from "./phone.js";
import { certainPool } from "./pool.js";

const long = Boolean(process.env.EDGEREEL_LONG);
const euros = (minor) => `€${(minor / 100).toLocaleString("en", { minimumFractionDigits: 2 })}`;
const stakeMinor = "200";

/** Returns the latest step that the ledger has, if any, after checking that the page shows it. */
async function showsLedger(page, { wallet, token, statement }) {
  const { balanceMinor, sessions } = (await operate("GetWallet", { wallet })).wallet;
  const [{ session, nextStep, openRound }] = sessions;
  await sees(page.locator(".balance"), euros(balanceMinor));
  assert.equal(await page.getByLabel("Stake").inputValue(), stakeMinor);
  if (nextStep === "1") return sees(page, "Tap Spin");

  const step = await operate("PlayerService/LookUpStep", { wallet, session, step: nextStep - 1 }, token);
  const { grid, feature, respins_left, free_spins_left } = JSON.parse(atob(step.presentation));
  const cell = (symbol) => (symbol === "ember" && feature === "vault" ? "ember( €[\\d.]+)? \\(held\\)" : symbol);
  const reels = grid.map((reel, i) => `Reel ${i + 1}: ${reel.map(cell).join(", ")}\\.`).join(" ");
  await page
    .locator("canvas")
    .and(page.getByLabel(RegExp(`^${reels}$`)))
    .waitFor();
  const outcome = page.locator(".outcome");
  const left = respins_left || free_spins_left;
  if (left) await sees(outcome, RegExp(`· ${left} (respin|free spin)s? left`));
  await sees(outcome, euros(step.roundWinMinor));
  await sees(outcome, `Including the grand jackpot of ${euros(step.jackpot.prizeMinor)}`);
  assert.equal(/so far/.test(await outcome.innerText()), Boolean(openRound));
  assert.equal(await page.getByLabel("Stake").isDisabled(), Boolean(openRound));
  assert.equal((await statement()).filter(({ costMinor }) => costMinor > 0).length, 1);
  return step;
}

// Each of these plays one step, and reloads the page at another point of it.

async function beforeTheResponse(page, press) {
  await (await holdStep(page, press)).play();
  await reload(page);
}

async function beforeTheStepArrives(page, press) {
  const step = await holdStep(page, press);
  await reload(page);
  await step.play();
}

async function duringTheAnimation(page, press) {
  const step = await holdStep(page, press);
  // The reels never stop. The page measures a step when it has the response.
  await page.evaluate("setTimeout = () => 0; performance.measure = () => console.log('answered'); 0");
  await Promise.all([page.waitForEvent("console", (line) => line.text() === "answered"), step.answer()]);
  await reload(page);
}

async function afterTheResult(page, press) {
  await release(page);
  await spin(page, press);
  await reload(page);
}

const allPoints = [beforeTheResponse, beforeTheStepArrives, duringTheAnimation, afterTheResult];

async function buy(page) {
  await page.locator(".buy").click();
  await button(page, /^Pay /).click();
}

/** Ember Vault's last choice has the fewest respins. */
async function next(page) {
  const choices = page.locator(".choice");
  await ((await choices.count()) ? choices.last() : page.locator(".spin")).click();
}

/** Plays one round that wins the jackpot. Its steps take turns at the points. */
async function playWithReloads(t, game, points) {
  const pool = await certainPool(t, [game]);
  await pool.fill(50_000);
  const customer = await newCustomer();
  const { player, wallet, launch } = customer;
  const ledger = { ...customer, ...(await operate("IssuePlayerToken", { player, wallet, ttlSeconds: 3600 })) };
  const page = await tab(t, { viewport: { width: 320, height: 568 }, hasTouch: true, reducedMotion: "reduce" });
  await overHTTPS(page);
  if (points[0] === beforeTheResponse) await denyStorage(page);
  await page.goto(await launch(game));
  await page.getByLabel("Stake").selectOption(stakeMinor);

  let step;
  let point;
  for (let played = 0; played === 0 || step.roundOpen; played++) {
    const press = () => (played === 0 && game !== "harbor-lines" ? buy(page) : next(page));
    point = points[played % points.length];
    if (long || point === beforeTheResponse) {
      await holdStep(page, press);
      await reload(page); // the server never gets this step
      assert.equal((await showsLedger(page, ledger))?.step, step?.step);
    }
    await point(page, press);
    step = await showsLedger(page, ledger);
    assert.equal(Number(step.step), played + 1);
  }

  if (point !== afterTheResult) {
    const [total, prize] = [step.roundWinMinor, step.jackpot.prizeMinor].map(euros);
    const notice = RegExp(`paid ${total}.* your balance.*grand jackpot of ${prize}`);
    await sees(page.getByRole("dialog"), notice);
    await reload(page); // while the notice is open
    await sees(page.getByRole("dialog"), notice);
    if (points.length > 1) await inspect(page, "reload-notice");
    await button(page, "Continue").click();
    await page.getByRole("dialog").waitFor({ state: "detached" });
    await reload(page);
  }
  await showsLedger(page, ledger);
  assert.match(await page.locator(".outcome").innerText(), /^Last round: /);
  assert.equal(await page.locator("dialog, .prize, .won").count(), 0);
  return { page, ledger };
}

test("a bonus with a jackpot is reloaded at every point, and its result outlasts its session", async (t) => {
  const { page, ledger } = await playWithReloads(t, "ember-vault", allPoints);
  const shown = async () => [
    await page.getByLabel(/ember €/).getAttribute("aria-label"),
    await page.locator(".outcome").innerText(),
  ];
  const [before, { wallet, token, launch }] = [await shown(), ledger];
  const [{ session }] = (await operate("GetWallet", { wallet })).wallet.sessions;
  await operate("PlayerService/CloseSession", { wallet, session }, token);
  await page.goto("about:blank");
  await page.goto(await launch("ember-vault"));
  assert.deepEqual(await shown(), before);
  if (long) await audit(page, "reload-last-round");
});

// Every point must also meet the step that ends a round.
for (const game of long ? ["harbor-lines", "ember-vault"] : ["harbor-lines"]) {
  for (const point of allPoints) test(`${game}, ${point.name}`, (t) => playWithReloads(t, game, [point]));
}
