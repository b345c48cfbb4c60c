// cmd/edgereel/e2e/large_front_end_linux_test.go releases the game, and passes the digests of its videos.
import assert from "node:assert/strict";
import { test } from "node:test";
import { demo, operate, tab } from "./browser.js";

test("a front end of the largest size plays, and all its files arrive whole", async (t) => {
  const [page, [{ player }]] = [await tab(t), demo.players];
  await page.goto(
    (await operate("LaunchService/Launch", { player, currency: "EUR", game: "zinc-mine", mode: "real" })).url,
  );
  await page.waitForFunction("self.started");
  await page.evaluate("spin(1)");
  assert.equal(await page.evaluate("spins"), 1);
  for (const [i, want] of process.env.EDGEREEL_DIGESTS.split(" ").entries()) {
    const digest = await page.evaluate(async (name) => {
      const content = await (await fetch(name, { cache: "no-store" })).arrayBuffer();
      return [...new Uint8Array(await crypto.subtle.digest("SHA-256", content))];
    }, `${i}.mp4`);
    assert.equal(Buffer.from(digest).toString("hex"), want);
  }
});
