// An object's properties as name and value pairs. Pairs without a value are omitted.
import type { ComponentChildren } from "preact";

export function Facts({ of }: { of: [name: string, value: ComponentChildren][] }) {
  return (
    <dl class="facts">
      {of
        .filter(([, value]) => value !== undefined && value !== null && value !== "" && value !== false)
        .map(([name, value]) => (
          <div key={name}>
            <dt>{name}</dt>
            <dd>{value}</dd>
          </div>
        ))}
    </dl>
  );
}

export function Labels({ labels = {} }: { labels?: Record<string, string> }) {
  const pairs = Object.entries(labels);
  if (!pairs.length) return null;
  return (
    <span class="labels">
      {pairs.map(([key, value]) => (
        <span key={key}>{value ? `${key}=${value}` : key}</span>
      ))}
    </span>
  );
}
