import { State, type Tone } from "../common/parts";
import { usePoll } from "../common/poll";
import type { Api } from "./api";
import { readDocument } from "./documents";
import { Missing } from "./missing";

interface Check {
  stage: string;
  name: string;
  mode?: string;
  verdict: string;
  detail: string;
  /** The command that plays the round on which the check failed. */
  repeat?: string;
}

/** The verdicts of a report, with those that need attention first. */
const verdicts: [verdict: string, word: string, Tone][] = [
  ["fail", "failed", "act"],
  ["unproved", "open", "held"],
  ["warn", "warned", "held"],
  ["pass", "passed", "good"],
  ["skip", "skipped", "none"],
];

/** The checks in a release's stored report. A revision shares that report, but has a pay table of its own. */
export function Checks({ api, report, revises }: { api: Api; report: string; revises: string }) {
  const polled = usePoll(report, 10_000, () => readDocument<{ checks: Check[] }>(api, report));
  const checks = polled.value?.checks?.filter(({ name }) => !(revises && name.startsWith("pay-table")));
  return (
    <>
      <h2>Checks</h2>
      <Missing from={polled} what="The report is not available" />
      {checks && (
        <ul class="checks" aria-label="Checks">
          {verdicts.flatMap(([verdict, word, tone]) =>
            checks
              .filter((check) => check.verdict === verdict)
              .map(({ stage, name, mode, detail, repeat }) => (
                <li key={`${stage} ${name} ${mode} ${detail}`}>
                  <State tone={tone}>{word}</State>{" "}
                  <b>{[stage, name, mode && `mode ${mode}`].filter(Boolean).join(", ")}</b>: {detail}{" "}
                  {repeat && <code>{repeat}</code>}
                </li>
              )),
          )}
        </ul>
      )}
    </>
  );
}
