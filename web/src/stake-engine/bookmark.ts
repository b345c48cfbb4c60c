// Remembers how far the player has watched a round. Nothing that is kept here affects what is paid.

export interface Bookmark {
  readonly round: string;
  /** The mode as the page spells it. */
  readonly mode: string;
  readonly amount: number;
  readonly event: string | null;
}

export interface Bookmarks {
  load(): Bookmark | undefined;
  save(bookmark: Bookmark | undefined): void;
}

/** Uses localStorage, which outlasts the tab. A frame that is denied storage uses its history entry instead. */
export function browserBookmarks(wallet: string, game: string): Bookmarks {
  const key = `edgereel.bookmark.${wallet}.${game}`;
  return {
    load() {
      try {
        return JSON.parse(localStorage.getItem(key) ?? "");
      } catch {
        return history.state?.[key];
      }
    },
    save(bookmark) {
      try {
        if (bookmark) localStorage.setItem(key, JSON.stringify(bookmark));
        else localStorage.removeItem(key);
        if (!history.state?.[key]) return;
      } catch {
        // The storage is denied or full.
      }
      try {
        history.replaceState({ ...history.state, [key]: bookmark }, "");
      } catch {
        // Safari limits how often a page may do this.
      }
    },
  };
}

/** Keeps the launch and the bookmark in the history entry when a router, such as SvelteKit's, replaces its state. */
export function protectHistoryState(): void {
  for (const method of ["pushState", "replaceState"] as const) {
    const original = history[method].bind(history);
    history[method] = (state, unused, url) => {
      const ours = Object.entries(history.state ?? {}).filter(([key]) => key.startsWith("edgereel."));
      const isPlain = state === null || state === undefined || state.constructor === Object;
      original(isPlain ? { ...Object.fromEntries(ours), ...state } : state, unused, url);
    };
  }
}
