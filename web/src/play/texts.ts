// The page's texts in the player's language. To add a language, copy translations/id.json and list it below.

import type { Failure } from "@edgereel/client";
import { type ExplainOptions, english, explain, type Sentences } from "@edgereel/client/page";
import en from "./translations/en.json";
import id from "./translations/id.json";

export type TextKey = keyof typeof en.page;

interface Translation {
  /** A text with {count} may have one form for each plural category. */
  page: Record<TextKey, string | (Partial<Record<Intl.LDMLPluralRule, string>> & { other: string })>;
  errors: Required<Sentences>;
}

export const translations = { en: { ...en, errors: english }, id } satisfies Record<string, Translation>;

/** The player's language. It formats numbers and selects the game's rules, even if the page has no translation. */
export let language = "en";
let translated: keyof typeof translations = "en";

export function setLanguage(tag: string | null | undefined): void {
  try {
    language = Intl.getCanonicalLocales(tag || "en")[0] ?? "en";
  } catch {
    language = "en";
  }
  const known = [language, new Intl.Locale(language).language].find((name) => Object.hasOwn(translations, name));
  translated = (known ?? "en") as typeof translated;
  document.documentElement.lang = translated;
}

export function t(key: TextKey, values: Record<string, string | number> = {}): string {
  const forms = (translations[translated] as Translation).page[key];
  const text =
    typeof forms === "string"
      ? forms
      : (forms[new Intl.PluralRules(translated).select(Number(values.count))] ?? forms.other);
  return text.replace(/\{(\w+)\}/g, (_, name) => String(values[name]));
}

export const isTextKey = (key: string): key is TextKey => Object.hasOwn(en.page, key);

export const sentences = (): Sentences => translations[translated].errors;

export function describeFailure(failure: Failure, amounts?: ExplainOptions["amounts"]): string {
  return explain(failure, { language, sentences: sentences(), amounts });
}

/** Formats a time in the device's time zone. */
export function localTime(timeMS: bigint | number, dateStyle: "short" | "long"): string {
  return new Date(Number(timeMS)).toLocaleString(language, { dateStyle, timeStyle: "short" });
}
