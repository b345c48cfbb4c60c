// A support agent's work in the console, at a brand that requires signatures.
import assert from "node:assert/strict";
import { generateKeyPairSync } from "node:crypto";
import { before, test } from "node:test";
import { audit, button, cells, consoleAs, go, operate, rows, search, sees, signIn } from "./browser.js";
import { newCustomer } from "./customer.js";

const tabs = (page) => page.locator("header nav a").allInnerTexts();
const reasons = (page) => page.getByRole("region", { name: "Can the player play?" }).locator("li").allInnerTexts();

async function review(page, fields) {
  for (const [label, value] of Object.entries({ ...fields, Reason: "Ticket <7>" })) {
    const field = page.locator("form.change").getByLabel(new RegExp(`^${label}`));
    const isSelect = await field.evaluate((element) => element.tagName === "SELECT");
    await (isSelect ? field.selectOption({ label: value }) : field.fill(value));
  }
  await button(page, "Review").click();
}

let ann;
let play;
before(async () => {
  ann = await newCustomer("ann");
  await newCustomer("bob");
  await ann.grant("welcome", "harbor-lines", 5);
  await (await ann.openSession("comet-spins"))({ mode: "buy" });
  play = await ann.openSession("harbor-lines");
  const addKeys = [generateKeyPairSync("ed25519").publicKey.export({ type: "spki", format: "pem" })];
  const unsignedGrants = [{ currency: "EUR", dailyStakesMinor: "50000" }];
  await operate("AccessService/UpdateAccess", { addKeys, requireSignatures: true, unsignedGrants });
});

test("support sets a limit, sees why the player cannot play, and excludes them", async (t) => {
  const page = await consoleAs(t, "SUPPORT");
  await search(page, "ann");
  await button(page, "Set a limit").waitFor();
  assert.equal(await button(page, "Grant free rounds").count(), 0);
  await button(page, "Set a limit").click();
  await review(page, { EUR: "5,00" });
  await sees(page, "enter a number such as 1500.00");
  await review(page, { EUR: "5" });
  await sees(page, "Set the daily loss limit to 5.00 EUR?");
  await button(page, "Confirm").click();
  await sees(page, "The player cannot start a paid round.");
  assert.match(String(await reasons(page)), /^The daily loss limit of 5.00 EUR is reached.*comet-spins is unfinished/);
  await assert.rejects(play(), /loss_limit/);
  assert.match(String(await cells(page, "Limits")), /^Daily loss limit,5.00 EUR,7.50 EUR,/);
  assert.match(String(await cells(page, "Free rounds")), /^active,harbor-lines,5 of 5,0.10 EUR/);
  assert.match(String(await cells(page, "Open rounds")), /^round 1,comet-spins,buy/);
  await rows(page, "Ledger entries").getByText("Daily loss limit: 5.00 EUR").waitFor();

  await button(page, "Set a limit").click();
  await review(page, { EUR: "50" });
  await button(page, "Confirm").click();
  await sees(page, "cannot apply before");
  await sees(page, "50.00 EUR from");
  await page.getByText("Games that the brand offers").click();
  await rows(page, "Catalogue").getByText("harbor-lines").waitFor();

  await button(page, "Exclude the player").click();
  await review(page, { Term: "6 months" });
  await sees(page, "Nobody can undo");
  await audit(page, "agent-wallet");
  await button(page, "Confirm").click();
  await sees(page, "The player is blocked.");
  assert.match(String(await cells(page, "Blocks")), /^self-exclusion,.*Ticket <7>,carla/);

  await page.goto(page.url().replace("player=ann", "player=bob"));
  await sees(page, "does not belong to the player");
  await button(page, "Exclude the player").click();
  await review(page, { Term: "No end" });
  await button(page, "Confirm").click();
  await sees(page, "Not applied: the wallet is another player's");
});

test("a grant whose responses are lost is made once", async (t) => {
  const page = await consoleAs(t, "PROMOTIONS");
  await search(page, "bob");
  await sees(page, "No block or limit stops the player.");
  assert.equal(await button(page, "Set a limit").count(), 0);
  await button(page, "Grant free rounds").click();
  await review(page, { Game: "harbor-lines", Rounds: "10", Stake: "0.2" });
  await sees(page, "The stakes total 2.00 EUR.");
  await page.evaluate(() => {
    const original = self.fetch;
    self.fetch = async (url, init) => {
      const response = await original(url, init);
      if (url.endsWith("/GrantFreeRounds") && !self.repaired) throw new Error("lost");
      return response;
    };
  });
  await button(page, "Confirm").click();
  await sees(page, "The outcome is unknown");
  await audit(page, "agent-grant");
  await page.evaluate("self.repaired = true");
  await button(page, "Retry").click();
  await sees(page, "Granted 10 free rounds");
  await page.reload();
  assert.equal((await cells(page, "Free rounds")).length, 1);
});

test("a token gets only the tabs that it can use", async (t) => {
  for (const [who, want] of Object.entries({
    SUPPORT: ["Support", "Money"],
    AUDITOR: ["Regions", "Support", "Reports"],
    REPORTS: ["Support", "Reports"],
  })) {
    const page = await consoleAs(t, who);
    assert.deepEqual(await tabs(page), want);
    const refused = [];
    page.on("response", (response) => [401, 403].includes(response.status()) && refused.push(response.url()));
    for (const name of want.filter((name) => name !== "Support"))
      await Promise.all([page.waitForResponse(/edgereel\.v1/), go(page, name)]);
    await go(page, "Support");
    await sees(page, "Search for an id");
    await search(page, `${ann.wallet}-1`);
    await sees(page, "Win so far");
    assert.deepEqual(refused, [], who);
    await button(page, "Sign out").click();
    await signIn(page, process.env.EDGEREEL_OPERATOR_TOKEN);
    await sees(page, "Use a token that cannot move money");
  }
});
