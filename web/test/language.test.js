import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { button, fitsDevices, operate, sees, spin } from "./browser.js";
import { newCustomer } from "./customer.js";
import { inspect, phone } from "./phone.js";
import { certainPool } from "./pool.js";

const stringsOf = (value) => (typeof value === "string" ? [value] : Object.values(value).flatMap(stringsOf));

/** Replaces every Latin letter outside the placeholders with a Cyrillic one. */
function pseudo(value) {
  if (typeof value !== "string") return Object.fromEntries(Object.entries(value).map(([key, v]) => [key, pseudo(v)]));
  return value.replace(/\{\w+\}|[A-Za-z]/g, (s) => (s.length > 1 ? s : String.fromCharCode(s.charCodeAt(0) + 0x3cf)));
}

/** The studio's texts and the ids of its symbols, which its release translates. */
const { en, id } = JSON.parse(readFileSync("../games/harbor-lines/rules.json")).languages;
const studio = ["Harbor Lines", ...stringsOf(en), ...Object.keys(id.symbols)].sort((a, b) => b.length - a.length);

/** Returns the Latin words that a player can see or hear, except for the given texts and the currency's symbol. */
async function englishOn(page, ...expected) {
  const texts = await page.evaluate(() => {
    const labels = [...document.querySelectorAll("[aria-label]")].map(({ ariaLabel }) => ariaLabel);
    const nodes = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT);
    while (nodes.nextNode())
      if (!nodes.currentNode.parentElement.closest("code, noscript")) labels.push(nodes.currentNode.data);
    return labels.join("\n");
  });
  return (
    [...expected, ...studio, "R$"].reduce((rest, known) => rest.replaceAll(known, ""), texts).match(/[A-Za-z]+/g) ?? []
  );
}

const linesOf = (element) => {
  const range = document.createRange();
  range.selectNodeContents(element);
  const { left, right } = range.getBoundingClientRect();
  const frame = element.closest(".prize").getBoundingClientRect();
  return { lines: range.getClientRects().length, inside: left >= frame.left && right <= frame.right };
};

test("a jackpot is won in a supplied language, and no English is left", async (t) => {
  const setBrand = (change) => operate("BrandService/SetBrand", { reason: "a test", ...change });
  const { languageJson } = await operate("BrandService/GetBrand", { language: "pt" });
  const file = { ...pseudo(JSON.parse(languageJson)), language: "pt" };
  const markup = `<i>${file.page.spin}</i>`;
  assert.deepEqual((await setBrand({ languageJson: JSON.stringify(file) })).warnings, []);
  await setBrand({ languageJson: JSON.stringify({ language: "pt_br", page: { spin: markup } }) });
  t.after(() => Promise.all(["pt", "pt-BR"].map((removeLanguage) => setBrand({ removeLanguage }))));
  const pool = await certainPool(t, ["harbor-lines"], { name: "", currency: "BRL", displayName: "大当たり" });
  await pool.fill(125_000_000_000);

  const [page, { launch }] = [await phone(t), await newCustomer(undefined, "BRL")];
  const noEnglish = async (name) => assert.deepEqual(await englishOn(page, markup), [], name);
  const url = await launch("harbor-lines", { language: "pt-BR" });
  await page.goto(url);
  await page.locator(".pots").getByText("R$ 1.250.000.000,01").waitFor();
  await page.getByLabel(file.page.stake).selectOption("100");
  await spin(page, () => button(page, markup).click());
  assert.match(await page.locator(".prize").textContent(), /^大当たり .*R\$\s1\.250\.000\.000,02$/);
  await noEnglish("win");
  await fitsDevices(page, "language-win", page, [".pots", ".prize p", ".outcome", ".spin"]);
  for (const width of [320, 390]) {
    await page.setViewportSize({ width, height: 740 });
    assert.deepEqual(await page.locator(".prize b").evaluate(linesOf), { lines: 1, inside: true }, `${width} px`);
  }
  await button(page, file.page.history).click();
  await sees(page.getByRole("dialog"), "大当たり");
  await noEnglish("history");
  await button(page, file.page.close).click();

  t.diagnostic("a capped tier shows its cap, and the terms format it alike");
  await pool.setTiers([
    { name: "rare", displayName: "大当たり", ratePpm: 10_000, seedMinor: 1, oddsMinor: 100_000_000 },
    { name: "flash", displayName: "Молния", ratePpm: 2_500, seedMinor: 500_000, capMinor: 1_000_000 },
  ]);
  await page.reload();
  await page.locator(".pots").getByText(file.page.mustDrop.replace("{amount}", "R$ 10.000,00")).waitFor();
  await fitsDevices(page, "language-cap", page, [".pots", ".spin"]);
  await page.setViewportSize({ width: 390, height: 740 });
  await button(page, file.page.rules).click();
  const terms = page.getByRole("dialog").locator("div[lang=pt-BR]");
  assert.match(await terms.textContent(), /Молния .* R\$\s5\.000,00.* 0,25% .* R\$\s10\.000,00/);
  await terms.scrollIntoViewIfNeeded();
  // The last round's tier has been removed, so only its id is known.
  assert.deepEqual(await englishOn(page, markup), ["grand"], "rules");
  await inspect(page, "language-rules");

  t.diagnostic("a launch that fails is explained in the language that the browser has kept");
  const second = await page.context().newPage();
  await second.goto(url);
  await sees(second, file.errors.code_used);
  assert.deepEqual(await englishOn(second), []);
});

/** Returns the parts of an element's first line in the order in which they appear, from left to right. */
const leftToRight = (element, parts) => {
  const left = (part) => {
    const node = [...element.childNodes].find(({ data }) => data?.includes(part));
    const range = document.createRange();
    range.setStart(node, node.data.indexOf(part));
    range.setEnd(node, node.data.indexOf(part) + part.length);
    return range.getBoundingClientRect().left;
  };
  return parts.toSorted((a, b) => left(a) - left(b));
};

/** Returns the labels that exceed their buttons, or whose buttons exceed the page. */
const overflowing = (buttons) =>
  buttons
    .filter((b) => {
      const { left, right } = b.getBoundingClientRect();
      return b.scrollWidth > b.clientWidth || b.scrollHeight > b.clientHeight + 1 || left < 0 || right > innerWidth;
    })
    .map((b) => b.textContent);

test("right-to-left sentences keep their order, and long labels fit their buttons", async (t) => {
  const setBrand = (change) => operate("BrandService/SetBrand", { reason: "a test", ...change });
  const files = [
    { language: "ar", page: { spin: "تدوير", won: "ربحت {win}", withPrize: "{tier} {prize} جائزة" } },
    { language: "de", page: { autoplay: "Automatikspiel", rules: "Spielregeln", history: "Spielverlaufsübersicht" } },
  ];
  for (const file of files) await setBrand({ languageJson: JSON.stringify(file) });
  t.after(() => Promise.all(files.map(({ language }) => setBrand({ removeLanguage: language }))));
  const pool = await certainPool(t, ["harbor-lines"], { displayName: "Königs" });
  await pool.fill(550_000);
  const [page, { launch }] = [await phone(t), await newCustomer()];

  await page.goto(await launch("harbor-lines", { language: "ar" }));
  await page.getByLabel("Stake").selectOption("100");
  await spin(page);
  const order = await page.locator(".with-prize").evaluate(leftToRight, ["Königs", "€", "جائزة"]);
  assert.deepEqual(order, ["جائزة", "€", "Königs"]);
  await inspect(page, "language-arabic");

  await page.goto(await launch("ember-vault", { language: "de" }));
  await button(page, "Automatikspiel").waitFor();
  for (const size of [
    { width: 320, height: 568 },
    { width: 740, height: 360 },
    { width: 390, height: 740 },
  ]) {
    await page.setViewportSize(size);
    assert.deepEqual(await page.locator(".stage button:visible").evaluateAll(overflowing), [], `${size.width} px`);
  }
  await inspect(page, "language-german");
});
