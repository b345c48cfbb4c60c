// Keeps small values across reloads, in two places. localStorage outlasts the tab, but a third-party frame may be
// denied it. The history entry belongs to one frame, and is lost with a new launch.

/** Returns the copies of a value that still exist. The device's comes first, because it is never the older one. */
export function copiesOf<T>(key: string): Partial<T>[] {
  const name = `edgereel.${key}`;
  const stored = globalThis.document && ifAllowed(() => JSON.parse(localStorage.getItem(name) ?? ""));
  return [stored, frameCopyOf(key)].filter(Boolean);
}

/** Returns the copy in the history entry, which exists only after a reload. */
export const frameCopyOf = (key: string) => ifAllowed(() => history.state[`edgereel.${key}`]);

/** Reports whether a value that was remembered before this launch could be gone, because storage is denied or full. */
export function forgetsLaunches(): boolean {
  const canWrite = () => {
    localStorage.setItem("edgereel.probe", " ".repeat(256));
    localStorage.removeItem("edgereel.probe");
    return true;
  };
  return Boolean(globalThis.document) && !ifAllowed(canWrite);
}

export function remember<T>(key: string, value: T): void {
  const name = `edgereel.${key}`;
  if (!globalThis.document) return; // the players of one Node.js process would share its localStorage
  ifAllowed(() => localStorage.setItem(name, JSON.stringify(value)));
  ifAllowed(() => history.replaceState({ ...history.state, [name]: value }, ""));
}

/** Returns undefined if the browser denies access, or if there is no browser. */
export function ifAllowed<T>(access: () => T): T | undefined {
  try {
    return access();
  } catch {
    return undefined;
  }
}
