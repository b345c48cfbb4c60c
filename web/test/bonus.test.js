// A bonus that plays on by itself, and what the page says when play stops.
import assert from "node:assert/strict";
import { test } from "node:test";
import { button, buy, operate, sees, spin, tab } from "./browser.js";
import { newCustomer } from "./customer.js";
import { inspect, phone } from "./phone.js";

const costsOf = (lines) => lines.map(({ costMinor = 0 }) => Number(costMinor)).filter(Boolean);

/** Runs the page's timers, and checks that none of them starts a step. */
async function staysIdle(page) {
  await page.locator(".spin[aria-disabled=false]").waitFor();
  await page.locator(".spin").evaluate((spin) => {
    self.started = [];
    new MutationObserver(() => self.started.push(spin.ariaDisabled)).observe(spin, { attributes: true });
  });
  await page.clock.runFor(2000);
  assert.deepEqual(await page.evaluate("started"), []);
}

test("a bonus plays on, but not past a choice or into a paid round", async (t) => {
  const [page, { launch, statement }] = [await tab(t, { bonusPlaysOn: true }), await newCustomer()];
  await page.clock.install();
  await page.goto(await launch("ember-vault"));
  await buy(page);
  await staysIdle(page);
  await button(page, /^Bold/).click();
  await sees(page, "Round complete");
  await staysIdle(page);
  assert.deepEqual(costsOf(await statement()), [250]);
});

test("a bonus waits after Pause and after a reload", async (t) => {
  const [page, { launch }] = [await tab(t, { bonusPlaysOn: true }), await newCustomer()];
  await page.clock.install();
  await page.goto(await launch("comet-spins"));
  await buy(page);
  await page.reload();
  await staysIdle(page);
  await spin(page, () => button(page, "Play on").click());
  await button(page, "Pause").click();
  await staysIdle(page);
});

test("a bonus waits if the profile forbids Autoplay", async (t) => {
  const [page, { launch }] = [await tab(t, { bonusPlaysOn: true }), await newCustomer()];
  await page.clock.install();
  await page.addInitScript("delete self.WebTransport");
  // Only a purchase starts a bonus for certain, so this adds the one rule to a brand that sells it.
  await page.route(/\/(GetWallet|OpenSession)$/, async (route) => {
    const response = await route.fetch();
    const restrict = (key, value) => (key === "rules" ? { ...value, presentation: { noAutoplay: true } } : value);
    await route.fulfill({ response, json: JSON.parse(await response.text(), restrict) });
  });
  await page.goto(await launch("comet-spins"));
  await buy(page);
  await staysIdle(page);
  assert.equal(await page.locator(".auto").count(), 0);
  await page.unrouteAll({ behavior: "ignoreErrors" });
});

test("free rounds can wait, a loss limit names what is left, and a signed-out player is not invited back", async (t) => {
  const [page, { launch, statement, grant, player, wallet }] = [await phone(t), await newCustomer()];
  await grant("g", "harbor-lines", 500);
  await operate("ProtectionService/SetLimits", {
    wallet,
    key: "l",
    reason: "a test",
    currency: "EUR",
    dailyLossMinor: 45,
  });
  await page.goto(await launch("harbor-lines"));
  await button(page, "Play later").click();
  await page.getByLabel("Stake").selectOption("100");
  await spin(page);
  await sees(
    page,
    "Daily loss: your limit is €0.45. You have €0.45 left of that limit. A stake of €0.20 or less is within it.",
  );
  await inspect(page, "loss-limit");
  await page.getByLabel("Stake").selectOption("20");
  await spin(page);
  await button(page, "Play now").click();
  await button(page, "Continue").click();
  await spin(page);
  await sees(page, "499 free rounds left");
  assert.deepEqual(costsOf(await statement()), [20]);
  await operate("ProtectionService/SignOut", { player, key: "k", reason: "a test" });
  await page.locator(".spin").dispatchEvent("click");
  assert.match(await page.getByRole("dialog").innerText(), /casino has ended this session(?!.*again)/s);
});
