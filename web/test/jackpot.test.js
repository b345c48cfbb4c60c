import assert from "node:assert/strict";
import { test } from "node:test";
import {
  button,
  buy,
  cells,
  finishRound,
  fitsDevices,
  link,
  origin,
  sees,
  serve,
  spin,
  startAutoplay,
  verifyNewest,
} from "./browser.js";
import { newCustomer } from "./customer.js";
import { inspect, phone } from "./phone.js";
import { certainPool } from "./pool.js";

const showsPot = (page, text) => page.locator(".pots").getByText(text).waitFor();

test("a pot is shown, won, verified and found again", async (t) => {
  const pool = await certainPool(t, ["harbor-lines", "ember-vault"]);
  const [page, { launch, wallet }] = [await phone(t), await newCustomer()];

  t.diagnostic("a prize in a round that has returned less than its cost is named, but not celebrated");
  await page.goto(await launch("ember-vault"));
  await showsPot(page, "€0.01");
  await buy(page);
  assert.match(await page.getByRole("status").innerText(), /^€0.32 so far.*grand jackpot of €0.02$/s);
  assert.equal(await page.locator(".prize, .won").count(), 0);
  await finishRound(page);

  t.diagnostic("the lobby and the console");
  await pool.fill(50_000);
  await page.goto(link);
  await showsPot(page, "€500.01");
  await sees(page, "Gold <i>Rush</i>");
  await inspect(page, "jackpot-lobby");
  await page.goto(`${origin}/console#support/round?id=${wallet}-1`);
  await sees(page, /0.32 EUR so far.*grand jackpot of 0.02 EUR/);
  assert.equal((await page.locator("canvas").first().getAttribute("aria-label")).match(/ember 0.10 EUR/gi).length, 3);

  t.diagnostic("a win in a frame");
  const lobbyUrl = await serve(
    t,
    `<iframe style="position:fixed;inset:0;width:100%;height:100%;border:0"></iframe>
    <script>onmessage = ({ data }) => data.type === "edgereel.jackpot" && (self.heard = data)</script>`,
  );
  await page.goto(lobbyUrl);
  await page
    .locator("iframe")
    .evaluate((frame, src) => frame.setAttribute("src", src), await launch("harbor-lines", { lobbyUrl }));
  const game = page.frames()[1];
  await game.getByLabel("Stake").selectOption("100");
  await startAutoplay(game);
  await sees(game, "Autoplay stopped at the jackpot");
  assert.equal(await game.locator(".prize b").innerText(), "€500.02");
  await showsPot(game, "€0.01");
  await fitsDevices(page, "jackpot", game, [".pots", ".prize p", ".outcome", ".spin"]);
  assert.deepEqual(await (await page.waitForFunction("self.heard")).jsonValue(), {
    type: "edgereel.jackpot",
    round: `${wallet}-2`,
    pool: pool.id,
    tier: "grand",
    prizeMinor: "50002",
  });
  await button(game, "History").click();
  assert.match(await verifyNewest(game), /^Verified/);

  t.diagnostic("the history and the rules, after a new launch");
  await page.goto(await launch("harbor-lines"));
  await button(page, "History").click();
  assert.match((await cells(page, "Your rounds"))[0][2], /grand jackpot €500.02$/);
  await button(page, "Close").click();
  await button(page, "Rules").click();
  await sees(page.getByRole("dialog"), "Gold <i>Rush</i>");
  await sees(page.getByRole("dialog"), "Return to player: 97.81%");
  await button(page, "Close").click();

  t.diagnostic("the pool counts only half of this stake, and so adds half of its 2%");
  await page.getByLabel("Stake").selectOption("200");
  await button(page, "Rules").click();
  await sees(page.getByRole("dialog"), "Return to player: 96.81%");
  await button(page, "Close").click();

  await pool.pause();
  await showsPot(page, "The jackpot is paused");
  await page.getByLabel("Stake").selectOption("100");
  await spin(page);
  assert.doesNotMatch(await page.getByRole("status").innerText(), /jackpot/);
});
