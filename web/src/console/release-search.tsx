import type { Api } from "./api";
import { stateName, states } from "./release-state";
import { linkTo, type Route } from "./route";
import type { Release } from "./schema";

/** Each release in play costs a call to every voter, so a large catalogue is shown in pages. */
const pageReleases = 500;

/** The link's `from` lists the first game of each page up to this one, so that it also leads back. */
const startsOf = ({ from }: Route["query"]) => (from ? from.split(",") : []);

/** Reads one page of the releases that match the link's `search` and `state`. `all` also has those that it skipped. */
export async function findReleases(api: Api, query: Route["query"]) {
  const words = (query.search ?? "").toLowerCase().split(/[\s@]+/);
  const matches = ({ game, version, studio, state, revisions = [] }: Release) =>
    words.every((word) => `${game} ${version} ${studio}`.toLowerCase().includes(word)) &&
    (!query.state || state === query.state || revisions.some(({ lastStep }) => lastStep.state === query.state));
  const all: Release[] = [];
  for (let fromGame = startsOf(query).at(-1) ?? ""; ;) {
    const page = await api.any("StudioService/ListReleases", { fromGame, pageReleases });
    all.push(...page.releases);
    const releases = all.filter(matches);
    fromGame = page.nextGame;
    if (!fromGame || releases.length >= pageReleases) return { all, releases, nextGame: fromGame };
  }
}

export function ReleaseSearch({ query }: { query: Route["query"] }) {
  const submit = (event: SubmitEvent) => {
    event.preventDefault();
    const form = new FormData(event.target as HTMLFormElement);
    location.hash = linkTo("games", { search: String(form.get("search")).trim(), state: String(form.get("state")) });
  };
  return (
    <form class="row filters" onSubmit={submit}>
      <label>
        Game, version or studio <input name="search" type="search" defaultValue={query.search ?? ""} />
      </label>
      <label>
        State
        <select name="state">
          {["", ...states].map((state) => (
            <option key={state} value={state} selected={state === query.state}>
              {stateName(state) || "All"}
            </option>
          ))}
        </select>
      </label>
      <button type="submit">Apply</button>
    </form>
  );
}

export function ReleasePages({ query, nextGame }: { query: Route["query"]; nextGame: string }) {
  const starts = startsOf(query);
  const link = (list: string[]) => linkTo("games", { ...query, from: list.join(",") });
  return (
    <>
      {starts.length > 0 && <a href={link(starts.slice(0, -1))}>Show the previous games</a>}{" "}
      {nextGame && <a href={link([...starts, nextGame])}>Show the next games</a>}
    </>
  );
}
