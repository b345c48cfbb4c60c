import { State, Table } from "../common/parts";
import type { ReleaseReview } from "./schema";

/** Shows a text, and marks it from the first to the last word in which it differs from the other one. */
function Wording({ text, other }: { text: string; other: string }) {
  if (text === "") return <span class="quiet">none</span>;
  const [words, others] = [text.split(/(?<= )/), other.split(/(?<= )/)];
  const shared = Math.min(words.length, others.length);
  let [head, tail] = [0, 0];
  while (head < shared && words[head] === others[head]) head++;
  while (head + tail < shared && words.at(-1 - tail) === others.at(-1 - tail)) tail++;
  return (
    <div class="wording" dir="auto">
      {words.slice(0, head).join("")}
      <mark>{words.slice(head, words.length - tail).join("")}</mark>
      {words.slice(words.length - tail).join("")}
    </div>
  );
}

/** The old and the new wording of each change to the rules. */
export function RulesChanges({ review: { comparedWith, changes } }: { review: ReleaseReview }) {
  if (changes.length === 0) return null;
  return (
    <>
      <h2>Changes to the rules of {comparedWith}</h2>
      <Table
        label="Changes to the rules"
        head={["Language", "Place", "Change", "Old", "New"]}
        rows={changes.map(({ language, path, oldText, newText, material }, i) => [
          i,
          language || "all",
          <div class="wording">{path}</div>,
          material ? <State tone="held">material</State> : "wording",
          <Wording text={oldText} other={newText} />,
          <Wording text={newText} other={oldText} />,
        ])}
      />
    </>
  );
}
