// Charts over the same period, with one cursor, zooming, marks for what happened, and the same values as a table.
import { useRef, useState } from "preact/hooks";
import { text } from "../text/more";
import { StateIcon } from "../ui/state";
import { clockTime, exactTime } from "../ui/time";
import { Chart, type ChartData, type Period, reading, shareOf } from "./chart";

const t = text.charts;
/** The shortest period that zooming leads to, seconds. */
const SPAN_MIN = 120;
/** A shorter drag is a click. */
const DRAG_MIN_PX = 8;
const TABLE_ROWS = 10;
const TICKS = [0, 0.25, 0.5, 0.75, 1];

export interface Mark {
  /** Unix seconds. */
  at: number;
  label: string;
  state: string;
  address: string;
}

interface Props {
  charts: ChartData[];
  period: Period;
  marks?: Mark[];
  zoom: (from: number, until: number) => void;
}

const exact = (at = 0) => exactTime(new Date(at * 1000).toISOString());
const percent = (share: number) => `${100 * share}%`;

export function Charts({ charts, period, marks = [], zoom }: Props) {
  const { from, until, times } = period;
  const own = useRef<HTMLDivElement>(null);
  // A time, not an index, because polling drops the oldest samples.
  const [pointed, point] = useState<number>();
  const [drag, setDrag] = useState<{ x: number; from: number; to: number }>();
  const cursor = pointed !== undefined && times.includes(pointed) ? times.indexOf(pointed) : undefined;
  const timeAt = ({ clientX }: PointerEvent) => {
    const { left = 0, width = 1 } = own.current?.querySelector(".plot svg")?.getBoundingClientRect() ?? {};
    return from + (until - from) * Math.min(1, Math.max(0, (clientX - left) / width));
  };
  const zoomAround = (middle: number, span: number) => {
    const half = Math.max(span, SPAN_MIN) / 2;
    zoom(Math.floor(middle - half), Math.ceil(Math.min(until, middle + half)));
  };
  const move = (event: PointerEvent) => {
    const at = timeAt(event);
    const nearest = times.reduce((a, b) => (Math.abs(b - at) < Math.abs(a - at) ? b : a), -Infinity);
    point(Math.abs(nearest - at) <= Math.max(2 * period.step, (until - from) / 50) ? nearest : undefined);
    if (drag) setDrag({ ...drag, to: at });
  };
  const begin = (event: PointerEvent) => {
    if (event.button) return;
    own.current?.setPointerCapture(event.pointerId);
    setDrag({ x: event.clientX, from: timeAt(event), to: timeAt(event) });
  };
  const end = (event: PointerEvent) => {
    if (drag && Math.abs(event.clientX - drag.x) >= DRAG_MIN_PX) zoomAround((drag.from + timeAt(event)) / 2, Math.abs(drag.from - timeAt(event)));
    setDrag(undefined);
  };
  const press = (event: KeyboardEvent) => {
    const [now, step] = [cursor ?? times.length, event.shiftKey ? 10 : 1];
    const next = { ArrowLeft: now - step, ArrowRight: now + step, Home: 0, End: times.length }[event.key];
    if (next !== undefined && !event.altKey) point(times[Math.min(times.length - 1, Math.max(0, next))]);
    else if (event.key === "Enter" && pointed !== undefined) zoomAround(pointed, (until - from) / 4);
    else return;
    event.preventDefault();
  };
  const shown = cursor ?? times.length - 1;
  return (
    <>
      <div
        ref={own}
        class="charts"
        tabIndex={0}
        role="slider"
        aria-label={t.cursor}
        aria-valuemin={0}
        aria-valuemax={times.length - 1}
        aria-valuenow={shown}
        aria-valuetext={[exact(times[shown]), ...charts.map((chart) => `${chart.label} ${reading(chart, shown)}`)].join(", ")}
        onPointerMove={move}
        onPointerDown={begin}
        onPointerUp={end}
        onPointerCancel={() => setDrag(undefined)}
        onPointerLeave={() => point(undefined)}
        onBlur={() => point(undefined)}
        onKeyDown={press}
      >
        {charts.map((chart) => (
          <Chart key={chart.label} chart={chart} period={period} cursor={cursor} />
        ))}
        <div class="overlay">{drag && <span style={{ left: percent(shareOf(period, Math.min(drag.from, drag.to))), width: percent(Math.abs(drag.to - drag.from) / (until - from)) }} />}</div>
      </div>
      <Axis period={period} pointed={cursor === undefined ? undefined : pointed} />
      <Marks period={period} marks={marks} />
      <ValueTable charts={charts} period={period} />
    </>
  );
}

const Axis = ({ period, pointed }: { period: Period; pointed?: number }) => (
  <div class="time-axis" aria-hidden="true">
    {TICKS.map((share) => (
      <span key={share}>{clockTime(1000 * (period.from + share * (period.until - period.from)))}</span>
    ))}
    {pointed !== undefined && <b style={{ left: percent(shareOf(period, pointed)), translate: percent(-shareOf(period, pointed)) }}>{exact(pointed)}</b>}
  </div>
);

function Marks({ period, marks }: { period: Period; marks: Mark[] }) {
  const shown = marks.filter(({ at }) => at >= period.from && at <= period.until);
  if (!shown.length) return null;
  return (
    <ul class="time-marks" aria-label={t.marks}>
      {shown.map(({ at, label, state, address }, index) => (
        <li key={index} style={{ left: percent(shareOf(period, at)) }}>
          <a href={address} aria-label={t.mark(label, clockTime(at * 1000))} title={t.mark(label, clockTime(at * 1000))}>
            <StateIcon state={state} />
          </a>
        </li>
      ))}
    </ul>
  );
}

/** The means of ten equal parts of the samples. */
function ValueTable({ charts, period: { times } }: { charts: ChartData[]; period: Period }) {
  const [open, setOpen] = useState(false);
  const rows = Math.min(TABLE_ROWS, times.length);
  const starts = Array.from({ length: open ? rows : 0 }, (_, row) => Math.floor((row * times.length) / rows));
  const means = (values: number[]) => starts.map((start, row) => values.slice(start, starts[row + 1])).map((part) => part.reduce((a, b) => a + b) / part.length);
  const columns = charts.map((chart) => ({ ...chart, lines: chart.lines.map((line) => ({ ...line, values: means(line.values) })) }));
  return (
    <details class="values" onToggle={(event) => setOpen(event.currentTarget.open)}>
      <summary>{t.asTable}</summary>
      <table class="plain">
        <thead>
          <tr>
            <th>{t.meanFrom}</th>
            {charts.map(({ label }) => (
              <th key={label}>{label}</th>
            ))}
          </tr>
        </thead>
        <tbody>
          {starts.map((start, row) => (
            <tr key={row}>
              <td>{clockTime(1000 * (times[start] ?? 0))}</td>
              {columns.map((chart) => (
                <td key={chart.label}>{reading(chart, row)}</td>
              ))}
            </tr>
          ))}
        </tbody>
      </table>
    </details>
  );
}
