import { usePoll } from "../../common/poll";
import type { Api } from "../api";
import { linkTo, type Route } from "../route";
import type { ReportCoverage, ReportFilter } from "../schema";

const fields = [
  { name: "from", label: "From" },
  { name: "to", label: "To" },
  { name: "brand", label: "Brand", column: "operator" },
  { name: "game", label: "Game", column: "game" },
  { name: "currency", label: "Currency", column: "currency" },
] as const;

/** The service resolves these, because the current day depends on each brand's time zone. */
const periods = { Today: "today", Yesterday: "yesterday", "Last 30 days": "" };

export function filterOf(query: Route["query"], ignored: string[]): ReportFilter {
  const get = (name: string) => (ignored.includes(name) ? "" : (query[name] ?? ""));
  return {
    fromDay: get("from"),
    toDay: get("to"),
    operator: get("brand"),
    game: get("game"),
    currency: get("currency").toUpperCase(),
  };
}

/** A form that writes the filters into the link. It hides the `ignored` ones, but keeps them for the other reports. */
export function Filters({
  api,
  path,
  query,
  ignored,
  shown,
}: {
  api: Api;
  path: string;
  query: Route["query"];
  ignored: string[];
  shown: ReportCoverage | undefined;
}) {
  const filter = filterOf(query, ["brand", "game", "currency"]);
  const { value: suggestions } = usePoll(JSON.stringify(filter), 600_000, () =>
    api.any("ReportService/GetRevenue", { filter, groupBy: ["operator", "game"], omitPlayers: true }),
  );
  const submit = (event: SubmitEvent) => {
    event.preventDefault();
    const next = { ...query };
    const inputs = [...(event.target as HTMLFormElement).querySelectorAll("input")];
    // A period such as "yesterday" stays relative until one of its dates is edited.
    const newPeriod = inputs.some((input) => input.type === "date" && input.value !== input.defaultValue);
    for (const input of inputs) {
      if (input.type !== "date" || newPeriod) next[input.name] = input.value.trim();
    }
    location.hash = linkTo(path, next);
  };
  const dayOf = (name: "from" | "to") => (/^\d/.test(query[name] ?? "") ? query[name] : shown?.[`${name}Day`]);
  return (
    <form key={JSON.stringify(query)} class="row filters" onSubmit={submit}>
      {fields
        .filter(({ name }) => !ignored.includes(name))
        .map((field) => (
          <div key={field.name}>
            <label for={field.name}>{field.label}</label>
            {"column" in field ? (
              <>
                <input
                  id={field.name}
                  name={field.name}
                  list={`${field.name}-list`}
                  placeholder="All"
                  autocomplete="off"
                  defaultValue={query[field.name] ?? ""}
                />
                <datalist id={`${field.name}-list`}>
                  {[...new Set(suggestions?.rows.map((row) => row[field.column]))].sort().map((value) => (
                    <option key={value} value={value} />
                  ))}
                </datalist>
              </>
            ) : (
              <input id={field.name} name={field.name} type="date" defaultValue={dayOf(field.name) ?? ""} />
            )}
          </div>
        ))}
      <button type="submit">Apply</button>
      {!ignored.includes("from") &&
        Object.entries(periods).map(([name, day]) => (
          <a key={name} href={linkTo(path, { ...query, from: day, to: day })}>
            {name}
          </a>
        ))}
    </form>
  );
}
