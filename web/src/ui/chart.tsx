// A line chart over time, with gaps where there are no samples.
import type { Sample } from "../api/schema";
import { text } from "../text";

interface Props {
  label: string;
  samples: Sample[];
  value: (sample: Sample) => number;
  format: (value: number) => string;
  /** The period that is shown, Unix seconds. */
  from: number;
  until: number;
  step: number;
  /** The upper limit of the scale; by default the highest value. */
  top?: number;
}

const WIDTH = 600;
const HEIGHT = 56;

export function Chart({ label, samples, value, format, from, until, step, top }: Props) {
  const values = samples.map(value);
  const most = Math.max(0, ...values);
  const scale = Math.max(top ?? 0, most) || 1;
  const x = (at: number) => (WIDTH * (at - from)) / Math.max(1, until - from);
  const points = samples.map((sample, index) => ({ at: Number(sample.at), x: x(Number(sample.at)), y: HEIGHT - 2 - ((HEIGHT - 6) * (values[index] ?? 0)) / scale }));
  const lines: (typeof points)[] = [];
  for (const point of points) {
    const line = lines.at(-1);
    const before = line?.at(-1);
    if (line && before && point.at - before.at <= 2.5 * step) line.push(point);
    else lines.push([point]);
  }
  const path = (line: typeof points) => line.map((point, index) => `${index ? "L" : "M"}${point.x.toFixed(1)} ${point.y.toFixed(1)}`).join("") + (line.length === 1 ? "h0" : "");
  // Do not show an old sample as the current value.
  const current = points.length > 0 && until - (points.at(-1)?.at ?? 0) <= 3 * step;
  const last = current ? values.at(-1) : undefined;
  return (
    <figure class="chart">
      <figcaption>
        <span>{label}</span>
        <b>{last === undefined ? "–" : format(last)}</b>
        {top ? <small>{text.use.of(format(top))}</small> : null}
        <small class="most">{most ? text.use.most(format(most)) : ""}</small>
      </figcaption>
      <svg viewBox={`0 0 ${WIDTH} ${HEIGHT}`} preserveAspectRatio="none" aria-hidden="true">
        {lines.map((line) => (
          <g key={line[0]?.at}>
            <path class="area" d={`${path(line)}L${line.at(-1)?.x.toFixed(1)} ${HEIGHT}L${line[0]?.x.toFixed(1)} ${HEIGHT}Z`} />
            <path class="line" d={path(line)} />
          </g>
        ))}
      </svg>
    </figure>
  );
}
