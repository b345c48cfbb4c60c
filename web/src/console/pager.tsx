import { useRoute } from "../common/site";
import { linkTo, parseRoute } from "./route";

/**
 * Pages through a list that is sorted newest first. It returns the cursor, and a function that renders the links. The
 * cursors so far are in the URL under the name `items`, so that Back and a reload keep the page.
 */
export function usePager(items: string) {
  const { page, view, query } = parseRoute(useRoute().join("/"));
  const cursors = query[items]?.split(".") ?? [];
  const cursor = cursors.at(-1) ?? "";
  const link = (list: string[], word: string) => (
    <a
      href={linkTo(`${page}/${view}`, { ...query, [items]: list.join(".") })}
      onClick={({ currentTarget }) => currentTarget.parentElement?.previousElementSibling?.scrollIntoView()}
    >
      {word} {items}
    </a>
  );
  const links = (next = "") =>
    (cursor || next) && (
      <p class="row">
        {cursor && link(cursors.slice(0, -1), "Newer")}
        {next && link([...cursors, next], "Older")}
      </p>
    );
  return [cursor, links] as const;
}
