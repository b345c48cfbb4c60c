// Holds a page's steps back, so that a test can reload the page at any point of one.
import { operate } from "./browser.js";

/** Waits until a page that is loading shows its game or a notice. */
export const loaded = (page) => page.locator(".spin, dialog").first().waitFor();

export const reload = (page) => page.reload().then(() => loaded(page));

/** Makes a page send its steps over HTTPS, where `holdStep` can see them. Call it before the page loads. */
export const overHTTPS = (page) => page.addInitScript("delete self.WebTransport");

/** Makes `localStorage` and `sessionStorage` throw, as they do in a third-party frame. */
export const denyStorage = (page) =>
  page.addInitScript(() => {
    for (const name of ["localStorage", "sessionStorage"])
      Object.defineProperty(self, name, {
        get() {
          throw new Error("denied");
        },
      });
  });

/** Holds the step that `press` sends. `play` has the server play it, and `answer` also gives the page the response. */
export async function holdStep(page, press) {
  const { promise, resolve } = Promise.withResolvers();
  await page.unrouteAll({ behavior: "ignoreErrors" });
  await page.route("**/edgereel.v1.PlayerService/Play", resolve);
  await press();
  const route = await promise;
  const [body, token] = [route.request().postDataJSON(), route.request().headers().authorization.slice(7)];
  const play = () => operate("PlayerService/Play", body, token);
  return { play, answer: async () => route.fulfill({ response: await route.fetch() }) };
}

/** Lets the steps of a page through again. Call it after the reload that has dropped a held one. */
export const release = (page) => page.unrouteAll({ behavior: "ignoreErrors" });
