import { type Amount, fractionsOf, fractionsPerMinor } from "./amount.js";

/** A Wallet is a Currency. */
export interface Currency {
  readonly currency: string;
  /** The number of decimal places of the minor unit. */
  readonly exponent: number;
}

/** Returns the locales to pass to Intl. An invalid or missing language tag selects the browser's language. */
export function localesOf(language: string | undefined): string[] {
  try {
    return Intl.getCanonicalLocales(language);
  } catch {
    return [];
  }
}

/**
 * Formats minor units without rounding, such as "€1,234.50" in English and "1.234,50 €" in German. A fraction of a
 * minor unit adds up to two digits, and is never rounded up.
 */
export function formatMoney(minor: Amount, { currency, exponent }: Currency, language?: string): string {
  const iso = /^[A-Z]{3}$/.test(currency); // Intl rejects other codes, such as USDT
  const format = new Intl.NumberFormat(localesOf(language), {
    ...(iso && { style: "currency", currency }),
    minimumFractionDigits: exponent,
    maximumFractionDigits: exponent + 2,
  });
  const hundredths = (fractionsOf(minor) * 100n) / fractionsPerMinor;
  // Intl formats a decimal string exactly, but the types of ES2022 do not allow one.
  const text = format.format(`${hundredths}E-${exponent + 2}` as unknown as number);
  return iso ? text : `${text}\u00a0${currency}`;
}
