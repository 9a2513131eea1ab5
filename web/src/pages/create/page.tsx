// The form for a new VM, with a preview of its placement.
import { useEffect, useState } from "preact/hooks";
import { change } from "../../api/call";
import type { Image, ListImagesResponse, ListProjectsResponse, ListProvidersResponse } from "../../api/schema";
import { session } from "../../api/session";
import { hosts } from "../../live/cluster";
import { useRows } from "../../live/rows";
import { go, to, useQuery } from "../../nav/route";
import { text } from "../../text";
import { fieldError, problem } from "../../ui/problem";
import { useAsked } from "../../ui/asked";
import { allRight, wrong } from "../../ui/check";
import { Command } from "../../ui/command";
import { filled, useDraft } from "../../ui/draft";
import { Field, type FieldSpec } from "../../ui/field";
import { Groups } from "../../ui/groups";
import { Heading } from "../../ui/heading";
import { useObstacle } from "../../ui/outdated";
import { createCommand } from "./command";
import { groups, toSpec } from "./fields";
import { PlanPanel, usePlan } from "./plan";

const t = text.create;

/** The images that a project sees. Its own come last in the list, and so override shared ones of the same name. */
const ofProject = (images: Image[], project: string) => [...new Map(images.filter((image) => !image.project || image.project === project).map((image) => [image.name, image])).values()];

export function CreateVm() {
  const scope = session.get()?.project;
  const asked = useQuery("project");
  const projects = useAsked<ListProjectsResponse>("/v1/projects?page.pageSize=1000", { kinds: ["project"] }).value?.projects;
  const images = useAsked<ListImagesResponse>("/v1/images?page.pageSize=1000", { kinds: ["image"] }).value?.images ?? [];
  const providers = useAsked<ListProvidersResponse>(scope ? undefined : "/v1/providers").value?.providers ?? [];
  const machines = useRows(hosts);
  const { typed, set, forget } = useDraft("create");
  const first = asked || scope || "default";
  const project = typed.project ?? first;
  const own = ofProject(images, project);
  const [guess, setGuess] = useState("");
  const all = groups({ projects: projects ?? [{ name: first }], images: own, hosts: machines, providers, project: first, image: guess });
  const fields = all.flatMap((group) => group.fields);
  const values = filled(fields, typed);
  const usual = own.reduce<Image | undefined>((a, b) => ((a?.vms ?? -1) >= (b.vms ?? 0) ? a : b), undefined)?.name;
  // Preselect the most used image, so that the placement preview appears at once.
  useEffect(() => {
    if (!images.length || own.some(({ name }) => name === values.image)) return;
    setGuess(usual ?? "");
    set({ name: "image" }, "");
  }, [usual, project]);
  const plan = usePlan(values);
  const [refused, setRefused] = useState<unknown>();
  const [busy, setBusy] = useState(false);
  const obstacle = useObstacle();
  const error = refused ?? plan.error;

  const submit = async (event: Event) => {
    event.preventDefault();
    if (!allRight(fields, values)) return;
    setBusy(true);
    try {
      await change("POST", to`/v1/projects/${values.project}/vms`, { name: values.name, spec: toSpec(values), stopped: values.stopped === "true" });
      forget();
      go(to`/vms/${values.project}/${values.name}`);
    } catch (reason) {
      setRefused(reason);
      setBusy(false);
    }
  };
  const update = (field: FieldSpec, value: string) => {
    setRefused(undefined);
    set(field, value);
  };
  const input = (field: FieldSpec) => (
    <Field
      key={field.name}
      {...field}
      current={values[field.name] ?? ""}
      error={wrong(field, values[field.name]) ?? fieldError(error, field.path ?? field.name)}
      onChange={(value) => update(field, value)}
    />
  );
  return (
    <>
      <Heading title={t.title} within={[text.pages.vms ?? "", "/vms"]} />
      <div class="create">
        <form onSubmit={submit}>
          <Groups groups={all} values={values} input={input} />
          {refused !== undefined && (
            <p class="wrong" role="alert">
              {problem(refused, fields.map(({ name, path }) => path ?? name)) || t.lookAbove}
            </p>
          )}
          <div class="buttons">
            <button class="main" disabled={busy || obstacle !== undefined} title={obstacle}>
              {busy ? text.form.busy : t.verb}
            </button>
          </div>
          <Command line={createCommand(values)} />
        </form>
        <div>
          <PlanPanel plan={plan} image={values.image} rents={Boolean(values.price)} />
          <section class="import">
            <h2>{t.import}</h2>
            <p class="hint">{t.importHint}</p>
            <Command line="novacron vm import web.ova --dry-run" />
          </section>
        </div>
      </div>
    </>
  );
}
