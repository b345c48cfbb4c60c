import { createContext } from "preact";
import { useContext, useLayoutEffect } from "preact/hooks";
import { download } from "../../common/download";
import { count, moment } from "../../common/format";
import { State, Table } from "../../common/parts";
import type { ReportCoverage } from "../schema";
import { type Column, toCSV } from "./columns";

const maxShownRows = 500;

/** Is told the days of the report on the page. They can change while it is open, as "today" does at midnight. */
export const ShownDays = createContext((_shown?: ReportCoverage) => {});

/** Says which days a report covers, and whether it can still change. */
export function Coverage({ of }: { of: ReportCoverage }) {
  const tell = useContext(ShownDays);
  useLayoutEffect(() => {
    tell(of);
    return () => tell();
  }, [of.fromDay, of.toDay]);
  const progress =
    of.watermarkMs === "0" ? "A shard has not been read yet." : `Complete up to ${moment(of.watermarkMs)} UTC.`;
  const { deletedDays } = of;
  const writtenOff = Number(of.missingRecords) - deletedDays.length;
  const restated = [...new Set(of.restatements.map(({ day }) => day))];
  const state = of.provisional ? "Provisional." : deletedDays.length > 0 ? "Incomplete." : "Final.";
  return (
    <p>
      <State tone={state === "Final." ? "good" : "held"}>{state}</State>{" "}
      {of.fromDay && `Business days ${of.fromDay} to ${of.toDay}.`} {of.provisional && progress}{" "}
      {writtenOff > 0 && (
        <State tone="act">Written-off journal records that may be missing from this report: {count(writtenOff)}.</State>
      )}{" "}
      {deletedDays.length > 0 && (
        <State tone="act">Rows of these days were deleted from the database: {deletedDays.join(", ")}.</State>
      )}{" "}
      {restated.length > 0 && (
        <State tone="act">A restore may have changed these days after they were final: {restated.join(", ")}.</State>
      )}
    </p>
  );
}

interface Props<Row> {
  title: string;
  coverage: ReportCoverage;
  rows: Row[];
  columns: Column<Row>[];
  note?: string;
}

/** A report's table, with a button that downloads it. */
export function Sheet<Row>({ title, coverage, rows, columns, note }: Props<Row>) {
  const save = () => {
    const { fromDay, toDay, provisional, missingRecords, restatements } = coverage;
    const name = [
      title.toLowerCase().replace(/\W+/g, "-"),
      fromDay,
      toDay,
      provisional && "provisional",
      missingRecords !== "0" && "incomplete",
      restatements.length > 0 && "restated",
    ];
    download(`${name.filter(Boolean).join("_")}.csv`, "text/csv", toCSV(columns, rows));
  };
  return (
    <>
      <div class="row titled">
        <h2>{title}</h2>
        <button type="button" aria-label={`Download CSV: ${title}`} onClick={save}>
          Download CSV
        </button>
      </div>
      <Table
        label={title}
        head={columns.map(({ name, numeric }) => (numeric ? `#${name}` : name))}
        empty="Nothing matches these filters."
        rows={rows.slice(0, maxShownRows).map((row, i) => [i, ...columns.map(({ show }) => show(row))])}
      />
      {rows.length > maxShownRows && (
        <p>
          The table shows {maxShownRows} of {count(rows.length)} rows. The CSV file has all of them.
        </p>
      )}
      {note && <p class="quiet">{note}</p>}
    </>
  );
}
