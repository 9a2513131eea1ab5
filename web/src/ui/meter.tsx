// A usage bar with a label and its numbers.
interface Props {
  label: string;
  part: number;
  whole: number;
  /** The numbers as text, such as `12 of 64 CPUs`. */
  caption: string;
}

export function Meter({ label, part, whole, caption }: Props) {
  const share = whole > 0 ? Math.min(1, part / whole) : 0;
  return (
    <div class={`meter ${share > 0.95 ? "full" : share > 0.8 ? "high" : ""}`}>
      <span class="label">{label}</span>
      {whole > 0 ? <Bar share={share} /> : <span />}
      <span class="words">{caption}</span>
    </div>
  );
}

/** The bar alone, hidden from screen readers. `neutral` turns off the warning colours, since a VM may use all that it has. */
export const Bar = ({ share, neutral }: { share: number; neutral?: boolean }) => (
  <span class={`bar ${neutral ? "" : share > 0.95 ? "full" : share > 0.8 ? "high" : ""}`} aria-hidden="true">
    <span style={{ width: `${Math.round(100 * Math.min(1, share))}%` }} />
  </span>
);
