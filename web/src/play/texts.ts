// The page's texts in the player's language.

import type { Failure } from "@edgereel/client";
import { type ExplainOptions, english, explain, type Sentences } from "@edgereel/client/page";
import { page as englishPage } from "../../languages/en.json";
import { errors as indonesianErrors, page as indonesianPage } from "../../languages/id.json";

export type TextKey = keyof typeof englishPage;

/** A text with {count} may have one form for each plural category. */
type Text = string | (Partial<Record<Intl.LDMLPluralRule, string>> & { other: string });

/** The part of a language file that the page uses. A node has checked it. */
export interface LanguageFile {
  language: string;
  page?: Partial<Record<TextKey, Text>>;
  errors?: Partial<Sentences>;
}

/** The page contains the built-in languages, so that it can explain a launch that reaches no node. */
const builtIn: LanguageFile[] = [{ language: "id", page: indonesianPage, errors: indonesianErrors }];

/** The player's language. It formats numbers and selects the game's rules, even if the page has no translation. */
export let language = "en";
/** A text comes from the first of these files that has it, or else from the English one. */
let files: LanguageFile[] = [];

const rightToLeft = /[\p{sc=Arabic}\p{sc=Hebrew}\p{sc=Thaana}\p{sc=Syriac}\p{sc=Nko}\p{sc=Adlam}]/u;

/** Reports whether most letters outside the placeholders are written from right to left. */
function isRightToLeft(text: string): boolean {
  const letters = rightToLeft.test(text) ? (text.replace(/\{\w+\}/g, "").match(/\p{L}/gu) ?? []) : [];
  return 2 * letters.filter((letter) => rightToLeft.test(letter)).length > letters.length;
}

/** Marks a right-to-left text. Otherwise a Latin name at its start would decide its direction. */
export const directed = (text: string): string => (isRightToLeft(text) ? `\u200f${text}` : text);

/** `supplied` is what a node has returned for the language. */
export function setLanguage(tag: string | null | undefined, supplied?: LanguageFile[]): void {
  try {
    language = Intl.getCanonicalLocales(tag || "en")[0] ?? "en";
  } catch {
    language = "en";
  }
  files = supplied ?? builtIn.filter((file) => file.language === new Intl.Locale(language).language);
  document.documentElement.lang = files[0]?.language ?? "en";
  document.documentElement.classList.toggle("rtl", rightToLeft.test(JSON.stringify(files)));
}

export function t(key: TextKey, values: Record<string, string | number> = {}): string {
  const file = files.find(({ page }) => page?.[key]);
  const forms: Text = file?.page?.[key] ?? englishPage[key];
  const text =
    typeof forms === "string"
      ? forms
      : (forms[new Intl.PluralRules(file?.language ?? "en").select(Number(values.count))] ?? forms.other);
  return directed(text).replace(/\{(\w+)\}/g, (_, name) => {
    const given = values[name];
    const grouped = name === "count" && Number(given) >= 1000;
    const value = grouped ? Number(given).toLocaleString(language, { numberingSystem: "latn" }) : String(given);
    // An isolated value cannot change places with the words around it.
    return rightToLeft.test(text + value) ? `\u2068${value}\u2069` : value;
  });
}

export const isTextKey = (key: string): key is TextKey => Object.hasOwn(englishPage, key);

export const sentences = (): typeof english =>
  Object.assign({}, english, ...files.map(({ errors }) => errors).reverse());

export function describeFailure(failure: Failure, amounts?: ExplainOptions["amounts"]): string {
  return directed(explain(failure, { language, sentences: sentences(), amounts }));
}

/** Formats a time in the device's time zone. */
export function localTime(timeMS: bigint | number, dateStyle: "short" | "long"): string {
  return new Date(Number(timeMS)).toLocaleString(language, { dateStyle, timeStyle: "short" });
}
