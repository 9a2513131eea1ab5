// The `novacron` command that does the same as the page, to be copied.
import { useId, useState } from "preact/hooks";
import { session } from "../api/session";
import { text } from "../text";

/** A dialog that would need more commands than this, one for each object, shows none. */
export const COMMANDS_MAX = 5;

/** `null` is written as an empty argument, which clears a value. */
type Option = string | number | boolean | string[] | null | undefined;
export type Options = Record<string, Option>;

/** A terminal would act on these characters when they are pasted. A guest can put them into a file's name. */
const CONTROLS = /[\0-\x08\x0b-\x1f\x7f]/g;
const escapeControl = (control: string) => `'$'\\x${control.charCodeAt(0).toString(16).padStart(2, "0")}''`;

/** Quotes a value for the shell. An empty value becomes the placeholder `NAME`. */
const shellQuote = (value = "") => (!value ? "NAME" : /^[\w@%+=:,./-]+$/.test(value) ? value : `'${value.replaceAll("'", `'\\''`).replace(CONTROLS, escapeControl)}'`);

/** Builds a `novacron` command line for display; options that are empty, false or absent are left out. */
export function novacron(verb: string, names: (string | undefined)[] = [], options: Options = {}): string {
  const parts = ["novacron", verb, ...names.map(shellQuote)];
  for (const [option, value] of Object.entries(options)) {
    for (const one of Array.isArray(value) ? value : [value]) {
      if (one === undefined || one === "" || one === false) continue;
      parts.push(one === true ? `--${option}` : `--${option}${String(one).startsWith("-") ? "=" : " "}${one === null ? "''" : shellQuote(String(one))}`);
    }
  }
  return parts.join(" ");
}

/** In place of a project, it stands for the whole cluster. */
export const WHOLE_CLUSTER = "-";

/** The option that says where a credential or a member has its role. */
export const scopeOption = (project = ""): Options => (["", WHOLE_CLUSTER].includes(project) ? { cluster: true } : { project });

/**
 * The `--project` value for VM, disk and lock commands, which assume `default`. Other commands without the option apply to
 * the whole cluster.
 */
export const inProject = (project?: string) => (project === "default" ? undefined : project);

/** Adds `-A` to a list command, unless the credential is limited to one project. */
export const allProjects = (list: string) => (session.get()?.project ? list : `${list} -A`);

/** Shows a CLI command with a copy button. `plain` is for a line that is not a command. */
export function Command({ line, plain }: { line: string; plain?: boolean }) {
  const [copied, setCopied] = useState(false);
  const id = useId();
  const copy = async () => {
    await navigator.clipboard.writeText(line);
    setCopied(true);
    setTimeout(() => setCopied(false), 2000);
  };
  return (
    <div class={`command ${plain ? "plain" : ""}`}>
      <code id={id} tabIndex={0} aria-label={plain ? undefined : text.command.label}>
        {line}
      </code>
      <button type="button" class="quiet small" aria-describedby={plain ? undefined : id} onClick={copy}>
        {copied ? text.command.copied : text.command.copy}
      </button>
    </div>
  );
}
