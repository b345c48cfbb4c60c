// What the tests of the console's releases and outages share.
import { audit, button, sees } from "./browser.js";
import { inspect } from "./phone.js";

/** Holds a view to axe-core and to its width, on a phone of 320 px and on a desktop. */
export async function auditSizes(page, name) {
  if (process.env.EDGEREEL_LONG) await audit(page, name);
  for (const width of [320, 1280]) {
    await page.setViewportSize({ width, height: 800 });
    await inspect(page, `${name}-${width}`);
  }
}

/** Opens the form of a move, fills it in, and asks for its confirmation. */
export async function review(page, move, fields) {
  await button(page, move).click();
  for (const [label, value] of Object.entries(fields)) await page.getByLabel(label).fill(value);
  await button(page, "Review").click();
}

export async function decide(page, move, fields, result) {
  await review(page, move, fields);
  await button(page, "Confirm").click();
  await sees(page, result);
}
