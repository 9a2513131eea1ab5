// Usage charts of a VM or host.
import type { Sample, Series } from "../api/schema";
import { setQuery, useQuery } from "../nav/route";
import { text } from "../text";
import { errorMessage } from "./errors";
import { useFetch } from "./fetch";
import { Chart } from "./chart";
import { Choices } from "./filter";
import { bytes, decimal } from "./units";

const t = text.use;
/** The periods, each with its refresh interval in ms. */
const PERIODS: [seconds: string, name: string, every: number][] = [
  ["3600", t.hour, 10_000],
  ["86400", t.day, 60_000],
  ["2592000", t.month, 600_000],
];

interface Props {
  path: string;
  cpus?: number;
  memoryBytes?: number;
}

const disk = (sample: Sample) => (sample.diskReadBytesPerSecond ?? 0) + (sample.diskWrittenBytesPerSecond ?? 0);
const network = (sample: Sample) => (sample.receivedBytesPerSecond ?? 0) + (sample.sentBytesPerSecond ?? 0);
const rate = (value: number) => `${bytes(Math.round(value))}/s`;

export function UsageCharts({ path, cpus, memoryBytes }: Props) {
  const period = useQuery("period") || "3600";
  const [, name = "", pollMs] = PERIODS.find(([seconds]) => seconds === period) ?? [];
  const { value, error } = useFetch<Series>(`${path}/metrics?sinceSeconds=${period}`, { pollMs, showsError: true });
  const samples = value?.samples ?? [];
  const until = Number(value?.until ?? 0);
  const time = { samples, from: until - Number(period), until, step: value?.stepSeconds ?? 10 };
  return (
    <section class="use">
      <header>
        <h2>{t.title}</h2>
        <Choices name={t.period} current={period} choices={PERIODS.map(([value, label]) => ({ value, label }))} choose={(period) => setQuery({ period: period === "3600" ? "" : period })} />
      </header>
      {samples.length ? (
        <>
          <Chart {...time} label={t.cpus} value={({ cpus = 0 }) => cpus} format={decimal} top={cpus} />
          <Chart {...time} label={t.memory} value={({ memoryBytes = 0 }) => memoryBytes} format={bytes} top={memoryBytes} />
          <Chart {...time} label={t.disk} value={disk} format={rate} />
          <Chart {...time} label={t.network} value={network} format={rate} />
          <p class="axis" aria-hidden="true">
            <span>{t.ago(name)}</span>
            <span>{t.now}</span>
          </p>
        </>
      ) : (
        <p class="hint">{value ? (value.silent?.length ? "" : t.nothing) : error ? errorMessage(error) : text.footer.connecting}</p>
      )}
      {value?.silent?.length ? <p class="hint">{t.silent(value.silent)}</p> : null}
    </section>
  );
}
