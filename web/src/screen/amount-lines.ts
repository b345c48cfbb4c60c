/**
 * Returns ways to write a formatted amount in less and less width, each as its lines. None of them rounds it: they
 * leave out decimals that are zero, and then give the currency a line of its own.
 */
export function amountLinesOf(text: string): string[][] {
  const whole = text.replace(/[.,]00?(?=\P{Nd}*$)/u, "");
  const [digits = whole] = whole.match(/\p{Nd}(.*\p{Nd})?/u) ?? [];
  const currency = whole.replace(digits, "").trim();
  return [[text], [whole], ...(currency.length > 1 ? [[currency, digits]] : [])];
}
