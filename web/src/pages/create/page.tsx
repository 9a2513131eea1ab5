// The form for a new VM, with a preview of its placement.
import { useEffect, useState } from "preact/hooks";
import { change } from "../../api/call";
import type { Image, ListImagesResponse, ListProjectsResponse, ListProvidersResponse, VmDefaults } from "../../api/schema";
import { session } from "../../api/session";
import { hosts } from "../../live/cluster";
import { useRows } from "../../live/rows";
import { navigate, urlPath, useQuery } from "../../nav/route";
import { text } from "../../text";
import { fieldError, errorMessage } from "../../ui/errors";
import { useFetch } from "../../ui/fetch";
import { allValid, validationError } from "../../ui/validate";
import { Command } from "../../ui/command";
import { filled, useDraft } from "../../ui/draft";
import { Field, type FieldSpec } from "../../ui/field";
import { Groups } from "../../ui/groups";
import { Heading } from "../../ui/heading";
import { useBlocker } from "../../ui/outdated";
import { stored } from "../../ui/stored";
import { useNetworks } from "../networks/data";
import { createCommand } from "./command";
import { defaultValues, groups, toSpec } from "./fields";
import { PlanPanel, usePlan } from "./plan";

const t = text.create;

/** Returns the images available to a project. Its own come last in the list, and so override shared ones of the same name. */
const ofProject = (images: Image[], project: string) => [...new Map(images.filter((image) => !image.project || image.project === project).map((image) => [image.name, image])).values()];

export function CreateVm() {
  const scope = session.get()?.project;
  const requested = useQuery("project");
  const projects = useFetch<ListProjectsResponse>("/v1/projects?page.pageSize=1000", { kinds: ["project"] }).value?.projects;
  const images = useFetch<ListImagesResponse>("/v1/images?page.pageSize=1000", { kinds: ["image"] }).value?.images ?? [];
  const providers = useFetch<ListProvidersResponse>(scope ? undefined : "/v1/providers").value?.providers ?? [];
  const machines = useRows(hosts);
  const network = useQuery("network");
  const { typed, set, discard } = useDraft("create", network ? { network } : undefined);
  const first = requested || scope || "default";
  const project = typed.project ?? first;
  const own = ofProject(images, project);
  const [defaultImage, setDefaultImage] = useState("");
  const defaults = useFetch<VmDefaults>(urlPath`/v1/projects/${project}/vmDefaults`, { kinds: ["project", "setting"] }).value;
  const sshKeys = stored("ssh-keys", "");
  const initial = { project: first, image: defaultImage, sshKeys: sshKeys.get(), ...(defaults && defaultValues(defaults, typed)) };
  const chosen = projects?.find(({ name }) => name === project);
  const networks = useNetworks(project);
  const all = groups({ projects: projects ?? [{ name: first }], images: own, hosts: machines, providers, networks, bridges: chosen?.offers?.bridges, initial });
  const fields = all.flatMap((group) => group.fields);
  const values = filled(fields, typed);
  const mostUsed = own.reduce<Image | undefined>((a, b) => ((a?.vms ?? -1) >= (b.vms ?? 0) ? a : b), undefined)?.name;
  // Preselect the most used image, so that the placement preview appears at once.
  useEffect(() => {
    if (!images.length || own.some(({ name }) => name === values.image)) return;
    setDefaultImage(mostUsed ?? "");
    set({ name: "image" }, "");
  }, [mostUsed, project]);
  const plan = usePlan(defaults ? values : {});
  const [submitError, setSubmitError] = useState<unknown>();
  const [busy, setBusy] = useState(false);
  const blocker = useBlocker();
  const error = submitError ?? plan.error;

  const submit = async (event: Event) => {
    event.preventDefault();
    if (!allValid(fields, values)) return;
    setBusy(true);
    try {
      await change("POST", urlPath`/v1/projects/${values.project}/vms`, { name: values.name, spec: toSpec(values), stopped: values.stopped === "true" });
      discard();
      sshKeys.set(values.sshKeys ?? "");
      navigate(urlPath`/vms/${values.project}/${values.name}`);
    } catch (reason) {
      setSubmitError(reason);
      setBusy(false);
    }
  };
  const update = (field: FieldSpec, value: string) => {
    setSubmitError(undefined);
    set(field, value);
  };
  const input = (field: FieldSpec) => (
    <Field
      key={field.name}
      {...field}
      current={values[field.name] ?? ""}
      error={validationError(field, values[field.name]) ?? fieldError(error, field.path ?? field.name)}
      onChange={(value) => update(field, value)}
    />
  );
  return (
    <>
      <Heading title={t.title} within={[text.pages.vms ?? "", "/vms"]} />
      <div class="create">
        <form onSubmit={submit}>
          <Groups groups={all} values={values} input={input} />
          {submitError !== undefined && (
            <p class="wrong" role="alert">
              {errorMessage(submitError, fields.map(({ name, path }) => path ?? name)) || t.fixFields}
            </p>
          )}
          <div class="buttons">
            <button class="main" disabled={busy || !defaults || blocker !== undefined} title={blocker}>
              {busy ? text.form.busy : t.verb}
            </button>
          </div>
          <Command line={createCommand(values, initial)} />
        </form>
        <div>
          <PlanPanel plan={plan} image={values.image} rents={Boolean(values.price)} budget={chosen?.budget} />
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
