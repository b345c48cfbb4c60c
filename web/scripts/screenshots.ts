// Regenerates docs/images. It starts `edgereel dev`, plays in Chromium and kills the player's region.
// Run it with `npm run screenshots`. EDGEREEL_CHROMIUM overrides the path of the browser.

import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { chromium, type Page } from "playwright-core";

const images = "../docs/images";
const timeoutMS = 120_000;

/** Builds and starts a cluster in `dir`, calls `use` with the play page's URL, and stops the cluster. */
async function withCluster(dir: string, use: (url: string) => Promise<void>): Promise<void> {
  const binary = join(dir, "edgereel");
  execFileSync("go", ["build", "-o", binary, "./cmd/edgereel"], { cwd: "..", stdio: "inherit" });
  // A separate home directory keeps this cluster from becoming the user's default one.
  const dev = spawn(binary, ["dev"], {
    env: { HOME: dir, TMPDIR: dir },
    stdio: ["ignore", "pipe", "inherit"],
    timeout: 3 * timeoutMS,
  });
  const exited = once(dev, "exit");
  try {
    for await (const line of createInterface(dev.stdout)) {
      const url = line.match(/http:\/\/127\.0\.0\.1:\d+\/#key=\w+/)?.[0];
      if (url) return await use(url);
    }
    throw new Error("edgereel dev exited before it printed the play page's URL");
  } finally {
    dev.kill("SIGINT");
    await exited;
  }
}

/** Plays until a round is complete and the reels have stopped. */
async function playRound(page: Page): Promise<void> {
  const rounds = page.getByRole("button", { name: "Verify round" });
  const played = await rounds.count();
  await page.getByRole("button", { name: "Spin", exact: true }).click();
  await rounds.nth(played).waitFor();
}

async function capture(url: string): Promise<void> {
  const browser = await chromium.launch({
    executablePath: process.env.EDGEREEL_CHROMIUM ?? "/usr/bin/chromium",
    args: [
      "--disable-gpu",
      "--disable-lcd-text",
      "--no-proxy-server",
      "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1",
    ],
  });
  try {
    const page = await browser.newPage({
      viewport: { width: 1200, height: 760 },
      colorScheme: "dark",
      reducedMotion: "reduce",
    });
    page.setDefaultTimeout(timeoutMS);
    await page.goto(url);
    await page.getByRole("link", { name: "Comet Spins" }).click();
    await page.getByLabel("Stake").selectOption("100");
    await playRound(page);
    await playRound(page);
    await page.getByRole("row", { name: "connected" }).getByRole("button").click();
    await page.getByRole("button", { name: "Really kill" }).click();
    await page.getByText("A region is down").waitFor();
    await playRound(page);
    await page.getByText("switched to").first().waitFor();
    while (!(await page.locator(".stage:has(.won):not(:has(.prize))").count())) await playRound(page);
    await page.screenshot({ path: `${images}/play.png`, caret: "initial" });

    await page.goto(new URL("/console", url).href);
    await page.getByText("2 of 3 nodes are up, and 3 of 3 shards have a leader").waitFor();
    await page.screenshot({ path: `${images}/console.png`, caret: "initial", fullPage: true });
  } finally {
    await browser.close();
  }
}

const dir = mkdtempSync(join(tmpdir(), "edgereel-"));
try {
  await withCluster(dir, capture);
} finally {
  rmSync(dir, { recursive: true, force: true });
}
