import assert from "node:assert/strict";
import { test } from "node:test";
import { buildSync } from "esbuild";
import { audit, link, playRound, serve, tab, verifyNewest } from "./browser.js";

test("a studio's own game is played and verified", async (t) => {
  const page = await tab(t);
  await page.goto(link);
  await page.locator(".cover").waitFor();
  await audit(page, "preview-cover");
  assert.ok(
    await page.locator("canvas").evaluate((reels) =>
      reels
        .getContext("2d")
        .getImageData(0, 0, reels.width, reels.height)
        .data.every((byte) => !byte),
    ),
    "reels of a guessed shape",
  );
  await playRound(page);
  assert.equal(await page.locator(".cover").count(), 0);
  assert.match(await verifyNewest(page), /^Verified/);
  await audit(page, "preview");
});

test("a studio's own page plays with the line that the command printed", async (t) => {
  const contents = `import { Player, regionMap } from "./index";
    self.play = async () => {
      const player = ${process.env.EDGEREEL_PRINTED_CLIENT};
      const [game] = (await player.games()).value;
      return (await (await player.sit(game.id)).value.play({ mode: "base", stakeMinor: 100n })).effect;
    };`;
  const stdin = { contents, resolveDir: "../sdk/client/typescript/src" };
  const [script] = buildSync({ stdin, bundle: true, write: false }).outputFiles;
  const page = await tab(t);
  await page.goto(await serve(t, `<script>delete self.WebTransport; ${script.text}</script>`));
  assert.equal(await page.evaluate("play()"), "applied");
});
