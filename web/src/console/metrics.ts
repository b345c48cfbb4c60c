import { sum } from "./api";
import type { GetTelemetryResponse } from "./schema";

interface Metric {
  labels: Record<string, string>;
  value: number;
  bounds: number[];
  counts: number[];
}

export function named(answers: GetTelemetryResponse[], name: string): Metric[] {
  return answers
    .flatMap(({ metrics }) => metrics.filter((m) => m.name === `edgereel_${name}`))
    .map((m) => ({
      labels: m.labels,
      value: Number(m.value),
      bounds: m.boundsX1000000.map((b) => Number(b) / 1e6),
      counts: m.counts.map(Number),
    }));
}

export const total = (metrics: Metric[]) => sum(metrics.map((m) => m.value));

/**
 * Returns the per-second rates of counters between two samples. A counter that was reset by a restart counts
 * from 0.
 */
export function rates(before: GetTelemetryResponse[], now: GetTelemetryResponse[], name: string): Metric[] {
  const labels = (m: Metric) => String(Object.entries(m.labels).sort());
  return now.flatMap((answer) => {
    const earlier = before.find(({ node }) => node === answer.node);
    const seconds = (Number(answer.timeMs) - Number(earlier?.timeMs)) / 1000;
    if (!earlier || seconds <= 0) return [];
    const olds = named([earlier], name);
    return named([answer], name).map((m) => {
      const old = olds.find((o) => labels(o) === labels(m) && o.value <= m.value);
      return {
        ...m,
        value: (m.value - (old?.value ?? 0)) / seconds,
        counts: m.counts.map((n, i) => (n - (old?.counts[i] ?? 0)) / seconds),
      };
    });
  });
}

/** Estimates a quantile in milliseconds, as Prometheus does. It returns null if the histograms are empty. */
export function quantileMS(histograms: Metric[], share: number): number | null {
  const rank = share * total(histograms);
  if (rank <= 0) return null;
  let [low, below] = [0, 0];
  for (const [i, high] of (histograms[0]?.bounds ?? []).entries()) {
    const upTo = sum(histograms.map((h) => h.counts[i] ?? 0));
    if (upTo >= rank) return 1000 * (low + ((high - low) * (rank - below)) / (upTo - below));
    [low, below] = [high, upTo];
  }
  return 1000 * low;
}
