// Keeps a launch across reloads, in two places. A third-party frame may be denied sessionStorage, and shares it
// with the tab's other games. The history entry belongs to one frame, but is lost if the lobby recreates the frame.

import { ifAllowed } from "../memory.js";
import { randomHex } from "../seed.js";

export interface Saved {
  readonly code: string;
  /** The idempotency key of Redeem. It is saved first, so that a reload can repeat an unanswered request. */
  readonly key: string;
  readonly path: string;
  readonly token?: string;
  readonly lobbyURL?: string;
}

const name = "edgereel.launch";

export function codeOf(url: URL | Location): string | null {
  return new URLSearchParams(url.hash.slice(1)).get("code");
}

/** Returns the launch that the URL starts or continues. */
export function load(url: URL): Saved | undefined {
  const inHistory = ifAllowed<Saved>(() => history.state?.[name]);
  const stored = ifAllowed<Saved>(() => JSON.parse(sessionStorage.getItem(name) ?? ""));
  const code = codeOf(url) ?? inHistory?.code ?? (stored?.path === url.pathname ? stored.code : undefined);
  if (!code) return undefined;
  return [stored, inHistory].find((saved) => saved?.code === code) ?? { code, key: randomHex(), path: url.pathname };
}

/** Saves a launch, and removes its code from the address bar. */
export function save(saved: Saved): void {
  ifAllowed(() => sessionStorage.setItem(name, JSON.stringify(saved)));
  ifAllowed(() => {
    const url = codeOf(location) === saved.code ? location.pathname + location.search : undefined;
    history.replaceState({ ...history.state, [name]: saved }, "", url);
  });
}
