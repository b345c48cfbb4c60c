// Seeded random taps, keys, reloads and Back on every game. The ledger must show no cost that the page did not display.
import assert from "node:assert/strict";
import { test } from "node:test";
import { button, buy, operate, sees, spin } from "./browser.js";
import { newCustomer } from "./customer.js";
import { inspect, phone, viewport } from "./phone.js";

const seed = Number(process.env.EDGEREEL_PAGE_SEED ?? 1);
const moves = Number(process.env.EDGEREEL_PAGE_MOVES ?? 60);
const keys = ["Space", "Space", "Enter", "Enter", "Tab", "Shift+Tab", "Escape", "ArrowDown", "ArrowUp"];

function randomOf(state) {
  return (bound) => {
    state = (Math.imul(state, 1_664_525) + 1_013_904_223) >>> 0;
    return Math.floor((state / 2 ** 32) * bound);
  };
}

/** Runs in the page. For each step, it notes the displayed cost, or the price on a Pay button that was just pressed. */
function witness() {
  delete self.WebTransport;
  const minorOf = (element) => Number(element.textContent.replace(/\D/g, ""));
  let confirmed;
  addEventListener(
    "click",
    ({ target }) => {
      if (target.matches(".confirm[aria-disabled=false]") && target.textContent.startsWith("Pay"))
        confirmed = minorOf(target);
    },
    true,
  );
  const send = fetch;
  self.fetch = (url, request) => {
    const { session, step, requestId } = String(url).endsWith("/Play") ? JSON.parse(request.body) : {};
    if (requestId && !localStorage.getItem(requestId)) {
      const stake =
        minorOf(document.querySelector(".spin")) || minorOf(document.querySelector(".controls option:checked"));
      localStorage.setItem(requestId, JSON.stringify({ session, step, stake, confirmed }));
      confirmed = undefined;
    }
    return send(url, request);
  };
}

async function move(page, random) {
  const kind = random(30);
  if (kind === 0) await page.reload();
  else if (kind === 1) await page.goBack().then(() => page.goForward());
  else if (kind < 10) await page.keyboard.press(keys[random(keys.length)]);
  else if (kind < 13) await page.touchscreen.tap(random(viewport.width), random(viewport.height));
  else {
    const targets = await page.evaluate(() =>
      [...(document.querySelector("dialog[open]") ?? document.querySelector(".controls")).querySelectorAll("button")]
        .map((element) => element.getBoundingClientRect())
        .map(({ x, y, width, height }) => [x + width / 2, y + height / 2]),
    );
    const target = targets[random(targets.length)];
    for (let taps = random(3); taps >= 0; taps--) await page.touchscreen.tap(...target);
  }
  // Half of the moves are made while the reels still turn, or before a confirmation is ready.
  const patient = random(2) === 0;
  await page.waitForFunction(
    (patient) =>
      document.querySelector(".spin") &&
      !(patient && document.querySelector(":is(.spin, .confirm)[aria-disabled=true]")),
    patient,
  );
}

const { games } = await operate("PlayerService/ListGames", {});
assert.ok(games.length > 0);

for (const [index, { id }] of games.entries()) {
  test(`${id}, seed ${seed}`, async (t) => {
    const [page, { launch, statement, deposit }] = [await phone(t), await newCustomer()];
    await deposit("more", 10_000_000);
    await page.addInitScript(witness);
    await page.goto(await launch(id));
    await page.getByLabel("Stake").selectOption("100");
    await button(page, "Rules").click();
    await sees(page, "Pay table at a stake of €1.00");
    await inspect(page, `${id}-rules`);
    await page.keyboard.press("Escape");
    await page.locator("dialog").waitFor({ state: "detached" });
    await ((await page.locator(".buy").count()) ? buy : spin)(page);
    await inspect(page, id);
    // The player taps through the bought round, and once too often.
    const paidRounds = async () => (await statement()).filter(({ costMinor }) => costMinor > 0);
    while ((await paidRounds()).length < 2) await spin(page);

    const random = randomOf(seed * 7919 + index * 104_729);
    for (let i = 0; i < moves; i++) await move(page, random);
    await page.reload(); // it stops Autoplay
    const rounds = await paidRounds();
    const shown = await page.evaluate(() => Object.values(localStorage).map((text) => JSON.parse(text)));
    for (const { session, step, costMinor } of rounds) {
      const notes = shown.filter((note) => note.session === session && note.step === step);
      const agreed = notes.some(({ stake, confirmed }) => Number(costMinor) === (confirmed ?? stake));
      assert.ok(agreed, `step ${step} cost ${costMinor}, but the page showed ${JSON.stringify(notes)}`);
    }
    t.diagnostic(`${id}: ${rounds.length} paid rounds, ${shown.filter((note) => note.confirmed).length} confirmed`);
  });
}
