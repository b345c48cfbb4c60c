import type { ComponentChildren } from "preact";
import { amount, type Currency, count, percent } from "../../common/format";

/** A column of a report, both on the page and in its CSV file. */
export interface Column<Row> {
  name: string;
  numeric: boolean;
  /** The value in the CSV file. */
  value: (row: Row) => string;
  show: (row: Row) => ComponentChildren;
}

export function text<Row>(name: string, value: (row: Row) => string, show: Column<Row>["show"] = value): Column<Row> {
  return { name, numeric: false, value, show };
}

export function integer<Row>(name: string, value: (row: Row) => string): Column<Row> {
  return { name, numeric: true, value, show: (row) => count(value(row)) };
}

export function fraction<Row>(name: string, value: (row: Row) => string): Column<Row> {
  return { name, numeric: true, value, show: (row) => (value(row) ? percent(value(row)) : "–") };
}

export function decimal<Row extends Currency>(name: string, minor: (row: Row) => string): Column<Row> {
  const show = (row: Row) => amount(minor(row), row);
  return { name, numeric: true, value: (row) => show(row).replaceAll(",", "").replace("−", "-"), show };
}

/** Quotes text, and inserts an apostrophe wherever a spreadsheet could take it for a formula, as the Go package csvtext does. */
function quote(cell: string): string {
  const start = /^[ "]*[-=+@'＝＋－＠\t\r\n]/.test(cell) ? "'" : "";
  return `"${start}${cell.replace(/([;\t\r\n])([ "]*[-=+@'＝＋－＠])/g, "$1'$2").replaceAll('"', '""')}"`;
}

export function toCSV<Row>(columns: Column<Row>[], rows: Row[]): string {
  const lines = rows.map((row) => columns.map(({ numeric, value }) => (numeric ? value(row) : quote(value(row)))));
  return [columns.map(({ name }) => quote(name)), ...lines].map((cells) => `${cells.join(",")}\r\n`).join("");
}
