// The Rust kit's template `hold`, as a studio previews it.
import assert from "node:assert/strict";
import { test } from "node:test";
import { audit, button, buy, link, spin, tab } from "./browser.js";
import { reload } from "./interrupt.js";

const minorOf = (text) => Number(text.replace(/\D/g, ""));
const heldIn = (label) => label.match(/€[\d.,]+(?= \(held\))/g) ?? [];

test("held coins keep their amounts over reloads, are collected, and look the same in the round's view", async (t) => {
  const page = await tab(t, { reducedMotion: "reduce" });
  await page.goto(link);
  await page.getByLabel("Stake").selectOption("20");
  await buy(page);
  const label = () => page.locator(".machine canvas").getAttribute("aria-label");
  const shown = async () => [await label(), ...(await page.locator(".banner, .meters").allTextContents())];
  const labels = [await label()];
  while (await page.getByLabel("Stake").isDisabled()) {
    const before = await shown();
    assert.match(before[2], new RegExp(`^coins ${labels.length > 1 ? heldIn(before[0]).length : "\\d+"} of \\d+$`));
    if (labels.length === 2) {
      assert.match(before[1], /^hold and win · Respins \d/i);
      await reload(page);
      assert.deepEqual(await shown(), before);
      await audit(page, "hold");
    }
    await spin(page);
    labels.push(await label());
  }
  const total = heldIn(labels.at(-1)).reduce((sum, amount) => sum + minorOf(amount), 0);
  const collected = page.locator(".wins li", { hasText: /^Collected/ }).last();
  assert.equal(minorOf(await collected.locator("b").innerText()), total);
  await audit(page, "hold-collected");

  await button(page, /^Show round/)
    .first()
    .click();
  await page.locator(".screens figure").first().waitFor();
  while (await button(page, "Show more steps").count()) await button(page, "Show more steps").click();
  assert.deepEqual(await page.locator(".screens canvas").evaluateAll((all) => all.map((c) => c.ariaLabel)), labels);
  assert.equal(await page.locator(".screens .meters").count(), labels.length);
  await audit(page, "hold-round");
});
