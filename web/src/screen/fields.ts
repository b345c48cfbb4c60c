// A presentation record comes from a studio's module, so no field can be trusted to have the expected type.

export type Fields = Record<string, unknown>;

export const fieldsOf = (value: unknown): Fields => Object(value);

export const listOf = (value: unknown, most: number): unknown[] => (Array.isArray(value) ? value.slice(0, most) : []);

export const wordOf = (value: unknown): string =>
  typeof value === "string" || typeof value === "number" ? String(value).slice(0, 40) : "";

/** Returns a positive number, or 0. */
export const countOf = (value: unknown): number => (/^\d{1,9}(\.\d+)?$/.test(wordOf(value)) ? Number(value) : 0);
