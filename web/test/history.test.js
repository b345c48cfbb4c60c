// One round in the player's history, behind a link and in the console.
import assert from "node:assert/strict";
import { test } from "node:test";
import { button, buy, consoleAs, fact, operate, search, sees, spin, tab } from "./browser.js";
import { newCustomer } from "./customer.js";
import { inspect } from "./phone.js";

const narrowPhone = (t) => tab(t, { viewport: { width: 320, height: 640 }, hasTouch: true, reducedMotion: "reduce" });
const inEuros = (text) => text.replace(/(\d+\.\d\d) EUR/g, "€$1");

/** Returns each screen of the round on a page, with its wins and its caption. */
async function figures(page) {
  await page.locator(".screens figure").first().waitFor();
  while (await button(page, "Show more steps").count()) await button(page, "Show more steps").click();
  const read = (all) => all.map((figure) => `${figure.querySelector("canvas").ariaLabel} ${figure.textContent}`);
  return (await page.locator(".screens figure").evaluateAll(read)).map(inEuros);
}

/** Buys the vault at €0.20 and takes the plan Steady, until the vault has filled. */
async function fillVault({ openSession }) {
  const play = await openSession("ember-vault");
  for (;;) {
    await play({ mode: "buy", stakeMinor: 20 });
    let played = await play({ mode: "", stakeMinor: 0, action: 2, choice: 0 });
    while (played.roundOpen) played = await play({ mode: "", stakeMinor: 0, action: 3 });
    if (JSON.parse(atob(played.presentation)).full) return played;
  }
}

test("a full vault looks the same in History, behind a link and in the console", async (t) => {
  const customer = await newCustomer();
  const { round, roundWinMinor } = await fillVault(customer);
  const number = round.split("-")[1];

  const page = await narrowPhone(t);
  await page.goto(await customer.launch("ember-vault"));
  await button(page, "History").click();
  await button(page, `Show round ${number}`).waitFor();
  await inspect(page, "history-320");
  const cutOff = (table) => table.scrollWidth > table.clientWidth;
  assert.ok(!(await page.getByRole("region", { name: "Your rounds" }).evaluate(cutOff)));
  await button(page, `Show round ${number}`).click();
  const seen = await figures(page);
  await inspect(page, "history-round-320");
  await page.locator(".screens figure").last().scrollIntoViewIfNeeded();
  await inspect(page, "history-round-end-320");
  const facts = ["Game", "Mode", "Stake", "Cost", "Return", "Payment"];
  const want = ["Ember Vault", "Buy the vault", "€0.20", "€5.00", `€${(roundWinMinor / 100).toFixed(2)}`, "paid"];
  assert.deepEqual(await Promise.all(facts.map((name) => fact(page, name))), want);
  assert.match(seen[1], /Choice: Steady\. 4 respins.* 4 respins left/);
  assert.equal(seen.filter((text) => text.includes("Choice")).length, 1);
  assert.match(seen.at(-1), /Extra prize €7\.00/);
  const embers = [...seen.at(-1).matchAll(/ember €0\.(20|40|60|80)/gi)].map(([, minor]) => Number(minor));
  assert.deepEqual([embers.length, embers.reduce((a, b) => a + b, 700)], [9, Number(roundWinMinor)]);
  await button(page, "‹ Your rounds").click();
  await button(page, `Show round ${number}`).and(page.locator(":focus")).waitFor();

  await page.goto((await operate("RoundLinkService/LinkRound", { round })).url);
  assert.deepEqual(await figures(page), seen);

  const office = await consoleAs(t, "SUPPORT");
  await search(office, round);
  assert.deepEqual(await figures(office), seen);
  assert.deepEqual((await Promise.all(facts.map((name) => fact(office, name)))).map(inEuros), want);
  await sees(office, `Player ${customer.player}`);

  // A node that is still loading the game sends no actions.
  const json = { ...(await operate("RoundLinkService/GetLinkedRound", { round })), actions: [] };
  await office.route("**/GetLinkedRound", (route) => route.fulfill({ json }));
  await office.reload();
  await sees(office, "The choices in this round cannot be shown yet");
  assert.doesNotMatch((await figures(office)).join(), /Choice/);
  await office.unrouteAll();
  await sees(office, "Choice: Steady");
});

test("a demo's round opens too, with the screens and multipliers that were shown", async (t) => {
  const page = await narrowPhone(t);
  await page.goto((await operate("LaunchService/Launch", { currency: "EUR", game: "comet-spins", mode: "demo" })).url);
  const shown = [];
  do {
    await (shown.length === 0 ? buy : spin)(page);
    const banner = await page.locator(".banner").textContent();
    shown.push([await page.locator("canvas").getAttribute("aria-label"), /Wins ×\d+/.exec(banner)?.[0] ?? ""]);
  } while (await page.getByLabel("Stake").isDisabled());
  await button(page, "History").click();
  await button(page, "Show round 1").click();
  const seen = await figures(page);
  assert.equal(seen.length, shown.length);
  assert.ok(shown.some(([, multiplier]) => multiplier));
  for (const [i, texts] of shown.entries()) for (const text of texts) assert.ok(seen[i].includes(text), seen[i]);
  assert.match(seen[1], /\d+ free spins left/);
});
