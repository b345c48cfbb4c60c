import type { Currency } from "@edgereel/client/page";

type Arguments = [locales?: string | string[], options?: Intl.NumberFormatOptions];

/**
 * Returns an Intl.NumberFormat that can show the wallet's currency. Pages pass its code to Intl, which throws unless it
 * has three letters, and they ask for two decimals, which would show most amounts of BTC as zero.
 */
export function numberFormatFor({ currency, exponent }: Currency): typeof Intl.NumberFormat {
  const Native = Intl.NumberFormat;
  const accepted = /^[A-Z]{3}$/.test(currency);
  if (accepted && exponent <= 2) return Native;

  function create(...[locales, options]: Arguments): Intl.NumberFormat {
    if (options?.currency !== currency) return new Native(locales, options);
    const maximumFractionDigits = Math.max(
      options.maximumFractionDigits ?? options.minimumFractionDigits ?? 0,
      exponent,
    );
    if (accepted) return new Native(locales, { ...options, maximumFractionDigits });
    const standIn = "XTS"; // ISO 4217 reserves this code for tests
    const result = new Native(locales, {
      ...options,
      maximumFractionDigits,
      currency: standIn,
      currencyDisplay: "code",
    });
    const [format, toParts] = [result.format, result.formatToParts.bind(result)];
    const rename = (text: string) => text.replace(standIn, currency);
    return Object.defineProperties(result, {
      format: { value: (n: number) => rename(format(n)) },
      formatToParts: { value: (n: number) => toParts(n).map((part) => ({ ...part, value: rename(part.value) })) },
    });
  }
  return new Proxy(Native, {
    construct: (_, args: Arguments) => create(...args),
    apply: (_, _this, args: Arguments) => create(...args),
  });
}

/** Is like `numberFormatFor`, for a replay. There web-sdk ignores the query's currency, and formats amounts as dollars. */
export function replayFormatFor(wallet: Currency): typeof Intl.NumberFormat {
  const Format = numberFormatFor(wallet);
  const create = (...[locales, options]: Arguments) =>
    new Format(locales, options?.currency === "USD" ? { ...options, currency: wallet.currency } : options);
  return new Proxy(Format, {
    construct: (_, args: Arguments) => create(...args),
    apply: (_, _this, args: Arguments) => create(...args),
  });
}
