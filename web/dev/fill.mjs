// Fills a cluster of simulated hosts with the data of a small company, so that pages look realistic.
// Usage: NOVACRON_ACCESS=FILE node dev/fill.mjs, for a cluster of `novacron dev`
import { fileURLToPath } from "node:url";
import { until } from "../test/api.mjs";
import { access, callApi } from "./cluster.mjs";

const GIB = 1024;
const PROJECTS = {
  shop: { quota: { vms: "40", vcpus: "400", memoryMib: String(900 * GIB) }, offers: { providers: [{ provider: "burst", priceMaxMicrosPerHour: "3000000", vmPriceMaxMicrosPerHour: "500000" }] } },
  analytics: { quota: { vcpus: "1200", diskMib: String(20_480 * GIB) } },
  intranet: { quota: { vms: "20" } },
};
const IMAGES = ["debian-13", "ubuntu-24-04", "rocky-10", "windows-2025"];
const RACKS = ["a", "a", "b", "b", "c", "c"];

/** The VMs to create: their number, spec and final state. */
const VMS = [
  { project: "shop", name: "web", count: 6, vcpus: 4, gib: 8, image: "debian-13", labels: { tier: "web", env: "production" }, more: { failover: "rebuild", placement: { apartFrom: { tier: "web" } } } },
  { project: "shop", name: "checkout", count: 4, vcpus: 8, gib: 16, image: "debian-13", labels: { tier: "app", env: "production" } },
  { project: "shop", name: "orders-db", count: 2, vcpus: 32, gib: 256, image: "rocky-10", labels: { tier: "db", env: "production" }, more: { pool: "shared", failover: "restart", rootDiskMib: 200 * GIB, deletionProtection: true } },
  { project: "shop", name: "staging", count: 5, vcpus: 2, gib: 4, image: "debian-13", labels: { env: "staging" }, ends: "stop" },
  { project: "shop", name: "sale-worker", count: 3, vcpus: 2, gib: 4, image: "debian-13", labels: { tier: "worker" }, more: { placement: { hostLabels: { cloud: "burst" } }, rent: { priceMaxMicrosPerHour: "500000" } } },
  { project: "analytics", name: "spark", count: 12, vcpus: 48, gib: 128, image: "ubuntu-24-04", labels: { role: "spark" } },
  { project: "analytics", name: "notebook-of-a-team-with-a-long-name", count: 1, vcpus: 8, gib: 64, image: "ubuntu-24-04", ends: "pause" },
  { project: "analytics", name: "gpu-training", count: 1, vcpus: 300, gib: 512, image: "ubuntu-24-04", labels: { role: "training" } },
  { project: "intranet", name: "ad", count: 2, vcpus: 4, gib: 16, image: "windows-2025", more: { firmware: "uefi-secure", tpm: true } },
  { project: "intranet", name: "wiki", count: 1, vcpus: 2, gib: 8, image: "debian-13", more: { placement: { hostLabels: { rack: "d" } } } },
  { project: "default", name: "try", count: 3, vcpus: 1, gib: 1, image: "debian-13", more: { userData: "#cloud-config\n# simulated-millicores: 1000\n" } },
];

/** Fills the cluster, and waits until everything has reached its final state. */
export async function fill(cluster) {
  const send = async (method, path, body = {}) => {
    const response = await callApi(cluster, { path, method, headers: { "content-type": "application/json" }, body: method === "GET" ? undefined : JSON.stringify(body) });
    const text = await response.text();
    if (response.statusCode >= 400) throw new Error(`${method} ${path}: ${text}`);
    return JSON.parse(text);
  };
  const each = (rows, act) => Promise.all(rows.map(act));
  const done = ({ operation }) => operation && until(cluster, `/v1/operations/${operation}`, ({ done, status }) => done || status === "stuck");

  await send("POST", "/v1/data-key");
  await send("POST", "/v1/providers", { name: "burst", kind: "simulator", credentials: btoa("any"), regions: ["north"], vcpusMax: 64, priceMaxMicrosPerHour: "8000000" });
  await each(IMAGES, (name) => send("POST", "/v1/images", { name, origin: `https://images.example.com/${name}.qcow2` }));
  await each(RACKS, (rack, index) => send("POST", `/v1/hosts/host-000${index + 1}:label`, { set: { rack } }));
  const { zones } = await send("GET", "/v1/providers/burst");
  await each(zones, ({ host }) => send("POST", `/v1/hosts/${host}:label`, { set: { cloud: "burst" } }));
  for (const [name, limits] of Object.entries(PROJECTS)) {
    await send("POST", "/v1/projects", { name });
    await send("PATCH", `/v1/projects/${name}`, limits);
  }
  await send("POST", "/v1/providers/burst:mapImage", { image: "debian-13", region: "north", called: "debian-13" });

  const guests = VMS.flatMap((kind) => Array.from({ length: kind.count }, (_, index) => ({ ...kind, name: kind.count > 1 ? `${kind.name}-${index + 1}` : kind.name })));
  const created = await each(guests, ({ project, name, vcpus, gib, image, labels, more }) => send("POST", `/v1/projects/${project}/vms`, { name, spec: { vcpus, memoryMib: gib * GIB, image, labels, ...more } }));
  const waits = ["gpu-training", "wiki"];
  await each(created.filter((_, index) => !waits.includes(guests[index].name)), done);
  for (const verb of ["stop", "pause"]) await each(guests.filter(({ ends }) => ends === verb), async ({ project, name }) => done(await send("POST", `/v1/projects/${project}/vms/${name}:${verb}`)));

  const volume = (name, size, vm) => send("POST", "/v1/projects/shop/volumes", { name, sizeMib: size * GIB, pool: "shared" }).then(() => vm && send("POST", `/v1/projects/shop/volumes/${name}:attach`, { vm }).then(done));
  await volume("orders-archive", 2048, "orders-db-1");
  await volume("uploads", 500, "web-1");
  await volume("old-uploads", 120);
  for (const name of ["before-upgrade", "2026-12-20-nightly"]) await done(await send("POST", "/v1/projects/shop/vms/orders-db-1/snapshots", { name }));

  await send("PUT", "/v1/migration-policies/databases", { policy: { project: "shop", labels: { tier: "db" }, bandwidthMibPerSecond: 800, downtimeMs: 100 } });
  await send("PUT", "/v1/silences/gpu-order", { what: { of: "gpu-training", reason: "New hosts arrive on Thursday", until: new Date(Date.now() + 2 * 86_400_000).toISOString() } });
  for (const [name, role, project] of [["ci", "operator", "shop"], ["grafana", "viewer", "-"], ["maria", "admin", "-"]]) await send("POST", "/v1/credentials", { name, role, project });
  await send("POST", "/v1/tokens", { node: "n4", ttlSeconds: 3600 });
  await send("POST", "/v1/projects/shop/locks/nightly-report:acquire", { owner: "report-runner-2", ttlMs: "600000" }).catch(() => undefined);
  await send("POST", "/v1/hosts/host-0006:cordon");

  // An operation that gives up at its first failure, which some do where drivers fail.
  await send("PUT", "/v1/settings/operation-retries", { value: "0" });
  await each(guests.filter(({ name }) => /^(checkout|spark)/.test(name)), async ({ project, name }) => done(await send("POST", `/v1/projects/${project}/vms/${name}:reboot`)));
  await send("PUT", "/v1/settings/operation-retries");
}

if (process.argv[1] === fileURLToPath(import.meta.url)) await fill(await access(process.env.NOVACRON_ACCESS));
