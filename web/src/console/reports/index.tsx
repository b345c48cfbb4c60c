import type { VNode } from "preact";
import { useState } from "preact/hooks";
import { usePoll } from "../../common/poll";
import type { Api } from "../api";
import { Missing } from "../missing";
import { linkTo, type Route } from "../route";
import type { ReportCoverage, ReportFilter } from "../schema";
import { Filters, filterOf } from "./filters";
import { freeRounds, revenue } from "./revenue";
import { ShownDays } from "./sheet";
import { largeWins, liability, reconciliation, returns } from "./tables";

interface Report {
  view: string;
  name: string;
  load: (api: Api, filter: ReportFilter) => Promise<VNode>;
  forStudios?: boolean;
  /** The filters that do not apply to the report. */
  ignored?: string[];
}

const reports: [Report, ...Report[]] = [
  { view: "revenue", name: "Revenue", load: revenue, forStudios: true },
  { view: "rtp", name: "RTP", load: returns, forStudios: true },
  { view: "free-rounds", name: "Free rounds", load: freeRounds, forStudios: true },
  { view: "liability", name: "Liability", load: liability, ignored: ["from", "to"] },
  { view: "large-wins", name: "Large wins", load: largeWins },
  { view: "reconciliation", name: "Reconciliation", load: reconciliation, ignored: ["game"] },
];

export function Reports({ api, route }: { api: Api; route: Route }) {
  const seesWallets = api.can("reports", "auditor");
  const { view, load, ignored = [] } = reports.find((report) => report.view === route.view) ?? reports[0];
  const filter = filterOf(route.query, ignored);
  const [shown, setShown] = useState<ReportCoverage>();
  const polled = usePoll(JSON.stringify([view, filter]), 15_000, () => load(api, filter));
  return (
    <>
      <h1>Reports</h1>
      <nav class="tabs" aria-label="Reports">
        {reports
          .filter(({ forStudios }) => seesWallets || forStudios)
          .map((report) => (
            <a
              key={report.view}
              href={linkTo(`reports/${report.view}`, route.query)}
              aria-current={report.view === view && "page"}
            >
              {report.name}
            </a>
          ))}
      </nav>
      <Filters api={api} path={`reports/${view}`} query={route.query} ignored={ignored} shown={shown} />
      <Missing from={polled} what="The report is not available" />
      <ShownDays.Provider value={setShown}>{polled.value}</ShownDays.Provider>
    </>
  );
}
