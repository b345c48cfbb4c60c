/** A place in the console: `#page/view?query`. The fragment is never sent to a server, and survives signing in. */
export interface Route {
  page: string;
  view: string;
  query: Record<string, string>;
}

export function parseRoute(fragment: string): Route {
  const [path = "", ...rest] = fragment.split("?");
  const [page = "", view = ""] = path.split("/");
  return { page, view, query: Object.fromEntries(new URLSearchParams(rest.join("?"))) };
}

/** The names "key", "wallet" and "token" are reserved for credentials, which the page removes from its URL. */
export function linkTo(path: string, query: Route["query"]): string {
  const text = String(new URLSearchParams(Object.entries(query).filter(([, value]) => value)));
  return `#${path}${text && `?${text}`}`;
}

export const walletLink = (id: string, foundBy: { player?: string; transaction?: string } = {}) =>
  linkTo("support/wallet", { id, ...foundBy });

/** `entry` is one of the round's wallet entries. It locates an old round without the analytics service. */
export const roundLink = (id: string, entry = "") => linkTo("support/round", { id, entry });
