import { lookOf, shade } from "./symbols";

/** A small picture of a symbol. */
export function Icon({ symbol, name = symbol }: { symbol: string; name?: string | undefined }) {
  const { path, tint, generic } = lookOf(symbol);
  return (
    <svg viewBox="0 0 24 24" aria-hidden="true" fill={shade(tint, 70)} style={{ "--tint": tint }}>
      {generic && name.length <= 2 ? (
        <text x="12" y="18" font-size="17" font-weight="800" text-anchor="middle">
          {name}
        </text>
      ) : (
        <path d={path} />
      )}
    </svg>
  );
}
