// All pages by path. The first match is shown. All except the overview are in the second bundle.
import type { Page } from "../nav/pages";
import { lazy } from "./lazy";
import { Overview } from "./overview/page";

export const PAGES: Page[] = [
  { path: "/", page: Overview },
  { path: "/vms", page: lazy("Vms") },
  { path: "/vms/new", page: lazy("CreateVm") },
  { path: "/vms/deleted", page: lazy("DeletedVmsPage") },
  { path: "/vms/usage", page: lazy("UsagePage") },
  { path: "/vms/*/*", page: lazy("VmPage") },
  { path: "/vms/*/*/*", page: lazy("VmPage") },
  { path: "/hosts", page: lazy("Hosts") },
  { path: "/hosts/*", page: lazy("HostPage") },
  { path: "/operations", page: lazy("Operations") },
  { path: "/operations/*", page: lazy("OperationPage") },
  { path: "/alerts", page: lazy("Alerts") },
  { path: "/events", page: lazy("EventsPage") },
  { path: "/cost", page: lazy("CostPage") },
  { path: "/cost/*", page: lazy("CostPage") },
  { path: "/backups", page: lazy("BackupsPage") },
  { path: "/backups/*", page: lazy("BackupsPage") },
  { path: "/images", page: lazy("Images") },
  { path: "/volumes", page: lazy("Volumes") },
  { path: "/pools", page: lazy("Pools") },
  { path: "/providers", page: lazy("Providers") },
  { path: "/providers/*", page: lazy("ProviderPage") },
  { path: "/policies", page: lazy("Policies") },
  { path: "/projects", page: lazy("Projects") },
  { path: "/projects/*", page: lazy("ProjectPage") },
  { path: "/access", page: lazy("Access") },
  { path: "/settings", page: lazy("Settings") },
  { path: "/settings/*", page: lazy("Settings") },
];
