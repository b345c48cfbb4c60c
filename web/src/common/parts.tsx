import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import { askDev, messageOf } from "./site";

/** The severity of a status. "held" is a fault that the cluster tolerates, and "act" needs manual intervention. */
export type Tone = "good" | "held" | "act" | "none";

export function State({ tone, children }: { tone: Tone; children: ComponentChildren }) {
  return <span class={`state ${tone}`}>{children}</span>;
}

export function Header({ children }: { children: ComponentChildren }) {
  return (
    <header>
      <span class="brand">
        <img src="/icon.svg" alt="" width="22" height="22" />
        Edgereel
      </span>
      {children}
    </header>
  );
}

interface TableProps {
  label: string;
  /** The column headings. A leading "#" marks a numeric column. */
  head: string[];
  /** Each row is its key, then its cells. */
  rows: [string | number, ...ComponentChildren[]][];
  empty?: string;
}

export function Table({ label, head, rows, empty = "None." }: TableProps) {
  if (rows.length === 0) return <p class="quiet">{empty}</p>;
  const kind = (name: string) => (name.startsWith("#") ? "figure" : undefined);
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: keyboard users must be able to scroll the table
    <section class="table" aria-label={label} tabIndex={0}>
      <table>
        <thead>
          <tr>
            {head.map((name) => (
              <th key={name} scope="col" class={kind(name)}>
                {name.replace("#", "")}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {rows.map(([key, ...cells]) => (
            <tr key={key}>
              {head.map((name, i) => (
                <td key={name} class={kind(name)}>
                  {cells[i]}
                </td>
              ))}
            </tr>
          ))}
        </tbody>
      </table>
    </section>
  );
}

/** Kills or restarts a region of `edgereel dev`. A kill needs a second click as confirmation. */
export function KillButton({ node, region, up }: { node: string; region: string; up: boolean }) {
  const [armed, setArmed] = useState(false);
  const [error, setError] = useState("");
  const press = () => {
    setArmed(up && !armed);
    setError("");
    if (armed || !up) askDev(`${up ? "kill" : "start"}/${node}`).catch((cause) => setError(messageOf(cause)));
  };
  const word = !up ? "Start" : armed ? "Really kill" : "Kill";
  return (
    <>
      <button
        type="button"
        class={armed ? "kill armed" : "kill"}
        aria-label={`${word} ${region}`}
        onClick={press}
        onBlur={() => setArmed(false)}
      >
        {word}
      </button>
      {error && <span role="alert"> {error}</span>}
    </>
  );
}
