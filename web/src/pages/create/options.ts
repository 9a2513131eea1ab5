// Fetches the choices for the fields of a VM.
import type { Image, ListImagesResponse, ListProvidersResponse } from "../../api/schema";
import { session } from "../../api/session";
import { hosts } from "../../live/cluster";
import { useRows } from "../../live/rows";
import { useFetch } from "../../ui/fetch";
import { useNetworks } from "../networks/data";
import type { FormOptions } from "./fields";

/** Returns the images available to a project. Its own come last in the list, and so override shared ones of the same name. */
const ofProject = (images: Image[], project: string) => [...new Map(images.filter((image) => !image.retired && (!image.project || image.project === project)).map((image) => [image.name, image])).values()];

export function useFormOptions(project: string): FormOptions {
  const images = useFetch<ListImagesResponse>("/v1/images?page.pageSize=1000", { kinds: ["image"] }).value?.images;
  const providers = useFetch<ListProvidersResponse>(session.get()?.project ? undefined : "/v1/providers").value?.providers;
  return { images: images && ofProject(images, project), providers, hosts: useRows(hosts), networks: useNetworks(project) };
}
