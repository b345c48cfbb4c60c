import { type Amount, fractionsPerMinor } from "@edgereel/client/page";

export interface Currency {
  readonly currency: string;
  readonly exponent: number;
}

export function count(value: bigint | number | string): string {
  return (typeof value === "string" ? BigInt(value) : value).toLocaleString("en-US", { maximumFractionDigits: 1 });
}

/** Formats minor units as a decimal amount, without the currency code. A fraction adds up to two digits. */
export function amount(minor: Amount | string, { currency, exponent }: Currency): string {
  if (typeof minor === "object")
    return amount((minor.fractions * 100n) / fractionsPerMinor, { currency, exponent: exponent + 2 }).replace(/0$/, "");
  const value = BigInt(minor);
  const [size, unit] = [value < 0n ? -value : value, 10n ** BigInt(exponent)];
  const fraction = exponent > 0 ? `.${String(size % unit).padStart(exponent, "0")}` : "";
  return `${value < 0n ? "−" : ""}${count(size / unit)}${fraction}`;
}

export function money(minor: Amount | string, of: Currency): string {
  return `${amount(minor, of)} ${of.currency}`;
}

export function percent(share: number | string): string {
  return `${(Number(share) * 100).toFixed(2)} %`;
}

/** Date and time in UTC. */
export function moment(timeMS: bigint | number | string): string {
  return new Date(Number(timeMS)).toISOString().slice(0, 19).replace("T", " ");
}

export function clock(timeMS: bigint | number | string): string {
  return moment(timeMS).slice(11);
}

/** The time since a moment, by this device's clock. */
export function age(sinceMS: number | string): string {
  const seconds = Math.max(0, Math.floor((Date.now() - Number(sinceMS)) / 1000));
  if (seconds < 120) return `${seconds} s`;
  if (seconds < 7200) return `${Math.floor(seconds / 60)} min`;
  return seconds < 172_800 ? `${Math.floor(seconds / 3600)} h` : `${Math.floor(seconds / 86_400)} days`;
}

export function plural(n: number, word: string): string {
  return `${count(n)} ${word}${n === 1 ? "" : "s"}`;
}
