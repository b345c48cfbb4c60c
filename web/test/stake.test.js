// The stake that is taken is the one on the screen, and it never rises by itself.
import assert from "node:assert/strict";
import { test } from "node:test";
import { audit, button, dev, nodes, operate, sees, serve, spin, tab } from "./browser.js";
import { newCustomer } from "./customer.js";
import { denyStorage, holdStep, loaded, overHTTPS, release, reload } from "./interrupt.js";
import { inspect } from "./phone.js";

const setBrand = (change) => operate("BrandService/SetBrand", { reason: "a test", ...change });
const games = ["harbor-lines", "lantern-ways", "ember-vault"].map((game) => ({ game }));
const stake = (page) => page.getByLabel("Stake");
const costs = async ({ statement }) =>
  (await statement()).map(({ costMinor = 0 }) => Number(costMinor)).filter(Boolean);

function offer(t, levelsMinor = [10, 20, 100, 200]) {
  t.after(() => setBrand({ removeCatalogue: true }));
  return setBrand({ catalogue: { games, bets: [{ currency: "EUR", levelsMinor, defaultMinor: 100 }] } });
}

async function open(t, url, prepare = () => {}, options = {}) {
  const page = await tab(t, { reducedMotion: "reduce", ...options });
  await prepare(page);
  await page.goto(url).then(() => loaded(page));
  return page;
}

test("after many rounds of another game, the stake does not rise and History has the round", async (t) => {
  await offer(t);
  const customer = await newCustomer();
  const playElsewhere = await customer.openSession("harbor-lines");
  const page = await open(t, await customer.launch("harbor-lines"));
  await stake(page).selectOption("200");
  await page.goto("about:blank");
  await playElsewhere({ stakeMinor: 20 });
  const play = await customer.openSession("lantern-ways");
  for (let n = 0; n < 1050; n++) await play();
  await page.goto(await customer.launch("harbor-lines")).then(() => loaded(page));
  assert.equal(await stake(page).inputValue(), "10");
  await button(page, "History").click();
  await button(page, "Show round 1").waitFor();
});

test("the stake outlasts a reload, the Deposit link and a change of device", async (t) => {
  await offer(t);
  const customer = await newCustomer();
  const cashierUrl = await serve(t, "<h1>Cashier</h1>");
  const launch = () => customer.launch("harbor-lines", { cashierUrl });
  const page = await open(t, await launch());
  assert.equal(await stake(page).inputValue(), "100");
  for (const chosen of ["200", "20"]) {
    await stake(page).selectOption(chosen);
    await reload(page);
    assert.equal(await stake(page).inputValue(), chosen, "a choice that was not played");
  }
  await spin(page);

  assert.equal(await stake(await open(t, await launch())).inputValue(), "20", "another device");
  const fillStorage = (page) =>
    page.addInitScript(() => {
      for (let size = 1 << 22, n = 0; size >= 1; n++) {
        try {
          localStorage.setItem(n, "x".repeat(size));
        } catch {
          size >>= 1;
        }
      }
    });
  assert.equal(await stake(await open(t, await launch(), fillStorage)).inputValue(), "10", "a full storage");
  const bare = await open(t, await launch(), denyStorage);
  assert.equal(await stake(bare).inputValue(), "10", "a new launch without storage");
  await stake(bare).selectOption("100");
  await reload(bare);
  assert.equal(await stake(bare).inputValue(), "100", "a reload without storage");
  await stake(bare).selectOption("200");
  await spin(bare);

  const { wallet } = customer;
  const amountMinor = (await operate("GetWallet", { wallet })).wallet.balanceMinor;
  await operate("Withdraw", { wallet, transactionId: "all", amountMinor, currency: "EUR" });
  await sees(page.locator(".balance"), "€0.00");
  await spin(page);
  await page.getByRole("link", { name: "Deposit" }).click();
  await sees(page, "Cashier");
  await customer.deposit("more", 1000);
  await page.goBack().then(() => loaded(page));
  assert.equal(await stake(page).inputValue(), "20", "Back from the cashier");
  await page.goto(cashierUrl);
  await page.goto(await launch());
  await spin(page);
  assert.deepEqual(await costs(customer), [20, 200, 20]);
});

test("if the brand offers only higher stakes, the player has to choose one", async (t) => {
  await offer(t);
  const customer = await newCustomer();
  const page = await open(t, await customer.launch("harbor-lines"));
  await stake(page).selectOption("20");
  await offer(t, [100, 200]);
  for (const before of [() => {}, () => reload(page)]) {
    await before();
    await spin(page);
    await sees(page, "This stake is not allowed. Please choose another one.");
    assert.equal(await stake(page).inputValue(), "20");
  }
  await stake(page).selectOption("100");
  assert.equal(await page.locator(".trouble").innerText(), "");
  await spin(page);
  assert.deepEqual(await costs(customer), [100]);
});

test("under Great Britain's rules, a stake that is lowered in the pause is taken, and there is no ante", async (t) => {
  await setBrand({ profileName: "GB" });
  t.after(() => setBrand({ profileName: "none" }));
  const customer = await newCustomer(undefined, "GBP");
  const page = await open(t, await customer.launch("lantern-ways"), overHTTPS);
  assert.equal(await page.getByLabel("Mode").or(page.locator(".buy")).count(), 0);
  await stake(page).selectOption("200");
  await holdStep(page, () => button(page, "Spin").click());
  assert.ok(await stake(page).isDisabled(), "the stake of a spin that is under way");
  await reload(page);
  await release(page);
  // The choice is made in the moment in which the field is enabled again.
  const chosen = stake(page).evaluate(
    (field) =>
      new Promise((done) => {
        new MutationObserver((_, observer) => {
          if (field.disabled) return;
          observer.disconnect();
          field.value = "10";
          field.dispatchEvent(new Event("change", { bubbles: true }));
          done(document.querySelector(".outcome").textContent);
        }).observe(field, { attributes: true });
      }),
  );
  await spin(page);
  assert.match(await chosen, /No win|Won|returned/);
  assert.equal(await stake(page).inputValue(), "10");
  await spin(page);
  assert.deepEqual(await costs(customer), [200, 10]);
});

test("an ante stays on with its cost shown, and a feature buy is confirmed each time", async (t) => {
  await offer(t);
  const customer = await newCustomer();
  const small = { viewport: { width: 320, height: 568 }, hasTouch: true };
  const page = await open(t, await customer.launch("lantern-ways"), undefined, small);
  await page.getByLabel("Mode").selectOption({ label: "Beacon spin" });
  const ante = () => spin(page, () => button(page, "Spin €1.60").click());
  await ante();
  await reload(page);
  await inspect(page, "ante");
  await ante();
  await audit(page, "ante");
  await button(page, "Autoplay").click();
  await sees(page, "Each round costs €1.60");
  await button(page, "Cancel").click();

  const elsewhere = await open(t, await customer.launch("lantern-ways"));
  await spin(elsewhere, () => button(elsewhere, "Spin").click());
  assert.deepEqual(await costs(customer), [160, 160, 100]);
  await elsewhere.goto(await customer.launch("ember-vault"));
  await button(elsewhere, /€25\.00$/).waitFor();
  assert.equal(await elsewhere.getByLabel("Mode").count(), 0);
});

test("the stake outlasts the loss of the player's region", async (t) => {
  await offer(t);
  const customer = await newCustomer();
  const page = await open(t, await customer.launch("harbor-lines"));
  await stake(page).selectOption("20");
  await spin(page);
  await dev(`kill/${nodes[0].name}`);
  t.after(() => dev(`start/${nodes[0].name}`));
  await spin(page);
  await reload(page);
  await spin(page);
  await spin(await open(t, await customer.launch("harbor-lines")));
  assert.deepEqual(await costs(customer), [20, 20, 20, 20]);
});
