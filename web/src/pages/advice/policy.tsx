// Projects' policies for advice: whether it is applied automatically, and when.
import { reportFailure } from "../../act/backup";
import { ApiError } from "../../api/call";
import type { Project } from "../../api/schema";
import { edit } from "../../edit/dialog";
import { patch, sendChange } from "../../edit/request";
import { urlPath } from "../../nav/route";
import { text } from "../../text/more";
import { AdminButton } from "../../ui/admin-button";
import { Facts } from "../../ui/facts";
import { ActionGroup } from "../../ui/outdated";
import { State } from "../../ui/state";
import { type Column, Table } from "../../ui/table";
import { percent } from "../../ui/units";

const t = text.advicePolicy;

/** The API reports an unknown time zone as a problem of the window. */
function atItsField(error: unknown): unknown {
  const problem = error instanceof ApiError ? error.fields["advice.window"] : undefined;
  return problem?.includes("no time zone") ? ApiError.invalid("advice.timeZone", problem) : error;
}

function changePolicy(project: Project): void {
  edit({
    kind: "project",
    object: project,
    title: t.title(project.name),
    only: (path) => path.startsWith("advice."),
    adjust: { "advice.dailyPercent": { format: [/^([1-9]\d?|100)$/, t.shareFormat] }, "advice.timeZone": { when: (values) => Boolean(values["advice.window"]?.trim()) } },
    explain: atItsField,
    preview: (values) => values["advice.mode"] === "apply" && <p class="message">{t.effect}</p>,
    children: project.advice?.paused && <p>{t.pausedEffect}</p>,
  });
}

/** Setting a paused policy resumes it. */
const resume = (project: Project) => reportFailure(sendChange(patch("project", project, { "advice.mode": project.advice?.mode })));

const Actions = ({ project }: { project: Project }) => (
  <>
    {project.advice?.paused && <AdminButton label={t.resume} act={() => resume(project)} />}
    <AdminButton label={t.change} act={() => changePolicy(project)} />
  </>
);

const FACTS: Column<Project>[] = [
  { id: "mode", name: t.mode, cell: ({ advice }) => (advice?.paused ? <State state="on_hold" word={t.paused} /> : t.modes.find(([mode]) => mode === (advice?.mode ?? "advise"))?.[1]) },
  { id: "window", name: t.window, share: 2, wide: true, cell: ({ advice }) => (advice?.window ? `${advice.window} (${advice.timeZone ?? "UTC"})` : advice?.mode === "apply" && t.quietHour) },
  { id: "share", name: t.share, number: true, wide: true, cell: ({ advice }) => advice?.mode === "apply" && percent(advice.dailyPercent ?? 0, 100) },
];

const COLUMNS: Column<Project>[] = [
  { id: "name", name: text.columns.project, sortKey: ({ name }) => name, cell: ({ name }) => <a href={urlPath`/projects/${name}`}>{name}</a> },
  ...FACTS,
  { id: "actions", name: text.operations.actions, share: 1.2, cell: (row) => <Actions project={row} /> },
];

export const Policies = ({ projects }: { projects: Project[] }) => (
  <section>
    <h2>{t.section}</h2>
    <p class="hint">{t.what}</p>
    <Table secondary name={t.section} columns={COLUMNS} rows={projects} id={({ name }) => name} order="name" />
  </section>
);

/** The section of a project's page. */
export const PolicySection = ({ project }: { project: Project }) => (
  <section>
    <header>
      <h2>
        <a href={urlPath`/cost/advice?q=project:${project.name}`}>{t.section}</a>
      </h2>
      <ActionGroup>
        <Actions project={project} />
      </ActionGroup>
    </header>
    <Facts of={FACTS.map(({ name, cell }) => [name, cell(project)])} />
  </section>
);
