import assert from "node:assert/strict";
import { test } from "node:test";
import { audit, button, demo, hash, isUTC, nodes, operate, origin, rows, sees, tab } from "./browser.js";

const evidence = {
  Regions: /3 of 3 shards have a leader/,
  Operations: /they have settled/,
  Games: /^[1-9][\d,]* rounds so far/,
  Money: /3 shards sum to 0.*same chain/,
};
const go = (page, name) => page.getByRole("link", { name, exact: true }).click();

test("a node's console needs a token, and shows what its roles allow", async (t) => {
  const page = await tab(t);
  await page.goto(new URL("/console", nodes[0].streamURL).href);
  const signIn = async (token) => {
    await page.getByLabel("Token").fill(token);
    await button(page, "Sign in").click();
  };
  await signIn(demo.players[0].token);
  await sees(page, "Not signed in: the token has no role");
  await audit(page, "login");
  await signIn(process.env.EDGEREEL_AUDITOR_TOKEN);
  await sees(page, /3 of 3 nodes are up.*keeps its majority/);
  assert.equal(await page.locator(".kill").count(), 0);
  await go(page, "Money");
  await sees(page, "3 equal");
  await sees(page, "Wallets need a token with the role operator");
});

test("dev gives nothing away without its key", async () => {
  for (const path of ["demo", `kill/${nodes[0].name}`])
    assert.equal((await fetch(`${origin}/dev/${path}`, { method: "POST" })).status, 403);
});

test("a ledger entry has its time in UTC", async (t) => {
  const page = await tab(t, { locale: "en-US" });
  const [{ wallet }, transactionId, paidMS] = [demo.players[2], crypto.randomUUID(), Date.now()];
  await operate("Deposit", { wallet, transactionId, amountMinor: 1, currency: "EUR" });
  await page.goto(`${origin}/console${hash}`);
  await go(page, "Money");
  await go(page, demo.players[2].player);
  const entry = rows(page, "Ledger entries").filter({ hasText: transactionId });
  isUTC(await entry.getByText(/\d:\d\d/).innerText(), paidMS);
  assert.equal(await page.evaluate("new Date().getTimezoneOffset()"), -330);
});

test("50 nodes stay usable", async (t) => {
  // The answer of one real node comes back under fifty names.
  const many = Array.from({ length: 50 }, (_, i) => ({
    name: `node-${i}`,
    region: `region-${i % 10}`,
    url: `${origin}/many/${i}`,
  }));
  const members = many.map(({ name, region }, i) => ({
    node: name,
    region,
    state: "alive",
    leads: [],
    roundTripUs: 4000 * i,
  }));
  const page = await tab(t);
  let real;
  await page.route("**/nodes.json", (route) => route.fulfill({ json: { dev: true, cluster: "large", nodes: many } }));
  let silent;
  await page.route("**/many/**", async (route) => {
    if (route.request().url().includes(`/many/${silent}/`)) return route.abort();
    real ??= route
      .fetch({ url: `${nodes[0].url}/edgereel.v1.ClusterService/Status` })
      .then((response) => response.json());
    const { name, region } = many[route.request().url().split("/")[4]];
    const shards = (await real).shards.map((shard) => ({
      ...shard,
      leader: "node-0",
      voters: ["node-0", "node-1", "node-2"],
    }));
    await route.fulfill({ json: { ...(await real), node: name, region, members, shards } });
  });
  await page.goto(`${origin}/console${hash}`);
  await sees(page, "50 of 50 nodes are up");
  t.diagnostic(`50 nodes shown after ${await page.evaluate("Math.round(performance.now())")} ms`);
  assert.equal(await rows(page, "Round trips").count(), 10);
  if (process.env.EDGEREEL_LONG) await audit(page, "fifty");
  silent = 42;
  await rows(page, "Nodes").first().getByText("node-42").waitFor();
  await page.unrouteAll({ behavior: "ignoreErrors" });
});

test("every page shows its evidence, also after a kill", async (t) => {
  const page = await tab(t);
  const visit = async (when) => {
    const took = [];
    const timed = async (name, click, text) => {
      const beganMS = performance.now();
      await click();
      await sees(page, text);
      took.push(`${name} ${Math.round(performance.now() - beganMS)} ms`);
    };
    for (const [name, text] of Object.entries(evidence)) {
      await timed(name, () => go(page, name), text);
      for (let n = 0; name === "Operations" && (await rows(page, "Traces").count()) === 0; n++) {
        assert.ok(n < 10_000, "no trace is shown");
        await operate("Deposit", {
          wallet: demo.players[2].wallet,
          transactionId: crypto.randomUUID(),
          amountMinor: 1,
          currency: "EUR",
        });
      }
      if (name === "Money") {
        await sees(page, /^Reconciled/);
        await timed("a round", () => rows(page, "Ledger entries").getByRole("button").first().click(), "its steps");
        await timed("its replay", () => button(page, "Replay").click(), "with the same result");
      }
      assert.equal(await page.locator(".act").count(), 0, "nobody has to act");
      await audit(page, `${name}-${when}`);
    }
    t.diagnostic(`${process.env.EDGEREEL_ROUNDS} rounds, ${when}, from click to evidence: ${took.join(", ")}`);
    await go(page, "Regions");
  };
  await page.goto(`${origin}/console${hash}`);
  await sees(page, /nodes are up/);
  t.diagnostic(`first live figure after ${await page.evaluate("Math.round(performance.now())")} ms`);
  await sees(page, "keeps its majority");
  if (process.env.EDGEREEL_LONG) await visit("whole");
  await button(page, "Kill ap-south").click();
  await button(page, "Really kill ap-south").click();
  await sees(page, /2 of 3 nodes are up.*cannot spare another region/);
  await visit("killed");
  await button(page, "Start ap-south").click();
  await sees(page, "keeps its majority");
});
