// Whether each host can take a VM, and every reason why not.
import type { Host, HostVerdict } from "../api/schema";
import { hosts as allHosts } from "../live/cluster";
import { useRows } from "../live/rows";
import { urlPath } from "../nav/route";
import { isZone } from "../pages/hosts/load";
import { text } from "../text";
import { Bar } from "./meter";
import { formatMessage } from "./message";
import { StateIcon } from "./state";
import { decimal, mib, monthly, percent, perHour, roundTrips } from "./units";

const t = text.candidates;

interface Props {
  hosts: HostVerdict[];
  chosen?: string;
}

const zonesOf = (hosts: Host[]) => new Set(hosts.filter(isZone).map(({ name }) => name));

/** Omits providers' zones, unless the VM may be rented or already runs in the zone. */
export function useCandidates(all: HostVerdict[], rents: boolean): HostVerdict[] {
  const zones = zonesOf(useRows(allHosts));
  return all.filter(({ host, here }) => rents || here || !zones.has(host));
}

/** Replaces a "not enough" reason by the host's free and bookable capacity. */
function explainReason(reason: string, verdict: HostVerdict): string {
  const [cpus, all] = [Number(verdict.bookableCpuMillicores ?? 0), Number(verdict.bookableMemoryMib ?? 0)];
  const free = /^without enough cpu \(([^;)]+)/.exec(reason)?.[1];
  if (free) return free;
  if (reason === "without enough cpu" && cpus) return t.cpus(decimal(Number(verdict.freeCpuMillicores ?? 0) / 1000), decimal(cpus / 1000));
  if (reason === "without enough memory" && all) return t.memory(mib(verdict.freeMemoryMib), mib(all));
  return reason;
}

/** Columns that are shown if any host has a value. */
const DETAILS: [name: string, value: (row: HostVerdict) => string | undefined][] = [
  [t.country, ({ country }) => country],
  [t.latency, ({ latencyMs }) => roundTrips(latencyMs)],
  [text.columns.month, ({ costMicrosPerHour }) => costMicrosPerHour && monthly(costMicrosPerHour)],
];

/** The table of hosts for a placement. `chosen` is the host that the cluster would pick. */
export function Candidates({ hosts, chosen }: Props) {
  const zones = zonesOf(useRows(allHosts));
  if (!hosts.length) return null;
  const details = DETAILS.filter(([, value]) => hosts.some(value));
  return (
    <table class="plain verdicts">
      <thead>
        <tr>
          <th>{text.columns.host}</th>
          <th>{t.free}</th>
          {details.map(([name]) => (
            <th key={name} class="wide">
              {name}
            </th>
          ))}
          <th>{t.verdict}</th>
        </tr>
      </thead>
      <tbody>
        {hosts.map((row) => (
          <tr key={row.host} class={row.here || row.host === chosen ? "chosen" : ""}>
            <td>
              <a href={urlPath`/hosts/${row.host}`}>{row.host}</a>
            </td>
            <td>
              {!zones.has(row.host) && (
                <span class="full-of">
                  <Bar share={1 - (row.freePpm ?? 0) / 1e6} />
                  <span>{percent(1e6 - (row.freePpm ?? 0), 1e6)}</span>
                </span>
              )}
            </td>
            {details.map(([name, value]) => (
              <td key={name} class="wide">
                {value(row)}
              </td>
            ))}
            <td>
              <StateIcon state={row.here || row.host === chosen ? "done" : row.fits ? "ready" : "revoked"} />{" "}
              {row.here ? t.here : row.host === chosen ? t.chosen : row.fits ? t.fits : formatMessage(row.reasons?.map((reason) => explainReason(reason, row)).join("; "))}
              {row.rental && <small> {t.rent(row.rental.machine ?? "", perHour(row.rental.priceMicrosPerHour))}</small>}
            </td>
          </tr>
        ))}
      </tbody>
    </table>
  );
}
