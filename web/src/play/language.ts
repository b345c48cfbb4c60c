// Loads the operator's language files. Only a player's token can read them, so the browser keeps the last ones for
// the time before a launch has succeeded, and for a launch that fails.

import type { Player } from "@edgereel/client";
import { ifAllowed } from "../../../sdk/client/typescript/src/memory";
import { type LanguageFile, setLanguage } from "./texts";

/** The longest time by which the texts may delay the game. */
const loadLimitMS = 5000;

/** A launched page has its operator in its path. */
const storageKey = () => `edgereel.language:${location.pathname}`;

/** Uses the files that the browser has kept, if they are for this language. The default is their own language. */
export function recallLanguage(tag?: string): void {
  const kept = ifAllowed<{ tag: string; files: LanguageFile[] }>(() =>
    JSON.parse(localStorage.getItem(storageKey()) ?? ""),
  );
  const wanted = tag ?? kept?.tag ?? navigator.language;
  setLanguage(wanted, kept?.tag === wanted ? kept.files : undefined);
}

export async function loadLanguage(player: Player, tag: string): Promise<void> {
  const read = await player.languageFiles(tag, { signal: AbortSignal.timeout(loadLimitMS) });
  if (read.effect !== "applied") return recallLanguage(tag);
  const files = read.value.map((text): LanguageFile => JSON.parse(text));
  setLanguage(tag, files);
  ifAllowed(() => localStorage.setItem(storageKey(), JSON.stringify({ tag, files })));
}
