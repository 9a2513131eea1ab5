// The background steps of a VM or a host that keep failing.
import { linkedMessage } from "./error-text";
import { useFetch } from "./fetch";

export function Problems({ path }: { path: string }) {
  // They change without an event of their VM or host.
  const problems = useFetch<{ problems?: string[] }>(path, { kinds: ["node", "alert"] }).value?.problems ?? [];

  return (
    <>
      {problems.map((problem) => (
        <p key={problem} class="message">
          {linkedMessage(problem)}
        </p>
      ))}
    </>
  );
}
