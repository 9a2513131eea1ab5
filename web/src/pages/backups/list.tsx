// A table of backups, each with its actions.
import { deleteBackup, testBackup, toggleProtection } from "../../act/backup";
import { restore } from "../../act/restore";
import type { Backup } from "../../api/schema";
import { hasRole, may } from "../../api/session";
import { navigate } from "../../nav/route";
import { text } from "../../text/more";
import { formatMessage } from "../../ui/message";
import { State } from "../../ui/state";
import { type Column, Table } from "../../ui/table";
import { Time, exactTime } from "../../ui/time";
import { bytes, mib } from "../../ui/units";
import { pageOf, rootOf } from "../files/place";

const t = text.backups;
const a = text.backupActions;

const STATE_SIGNS: Record<string, string> = { uploading: "underway", complete: "done", damaged: "critical", missing: "critical" };
const TEST_SIGNS: Record<string, string> = { running: "underway", passed: "done", failed: "failed", inconclusive: "warning" };

function BackupState({ backup: { state = "failed", protected: isProtected } }: { backup: Backup }) {
  return state === "complete" && isProtected ? <State state="cordoned" word={t.protected} /> : <State state={STATE_SIGNS[state] ?? state} word={state} />;
}

/** The stores with a copy, or else the reason why there is none. */
function Copies({ backup: { copies = [], failure } }: { backup: Backup }) {
  const stores = copies.map(({ store, state }) => (state === "complete" || copies.length === 1 ? store : `${store} (${state})`)).join(", ");
  const shown = failure ? formatMessage(failure) : stores;
  return <span title={shown}>{shown}</span>;
}

const Test = ({ backup: { test } }: { backup: Backup }) =>
  test ? (
    <span title={formatMessage(test.message)}>
      <State state={TEST_SIGNS[test.result ?? ""]} word={test.result} />
    </span>
  ) : null;

function Actions({ backup }: { backup: Backup }) {
  const button = (label: string, act: (backup: Backup) => void, style = "") => (
    <button type="button" class={`small ${style}`} onClick={() => act(backup)}>
      {label}
    </button>
  );
  const isComplete = backup.state === "complete";
  if (!hasRole("operator")) return isComplete && backup.vmExists && may("restore") ? button(text.restore.verb, restore) : null;
  return (
    <span class="actions">
      {isComplete && button(text.restore.verb, restore)}
      {isComplete && button(text.files.browse, () => navigate(pageOf(rootOf(backup))))}
      {isComplete && button(a.test, testBackup, "wide")}
      {(isComplete || backup.protected) && button(backup.protected ? a.unprotect : a.protect, toggleProtection, "wide")}
      {!backup.protected && backup.state !== "uploading" && backup.state !== "deleting" && button(text.form.delete, deleteBackup, "danger-text")}
    </span>
  );
}

const taken: Column<Backup> = { id: "taken", name: t.taken, sortKey: ({ takenAt = "" }) => takenAt, cell: ({ takenAt }) => <Time at={takenAt} /> };
const state: Column<Backup> = { id: "state", name: text.columns.state, share: 1.6, cell: (row) => <BackupState backup={row} /> };
const stores: Column<Backup> = { id: "stores", name: t.parts.stores, wide: true, share: 1.2, cell: (row) => <Copies backup={row} /> };
const test: Column<Backup> = { id: "test", name: t.test, share: 1.2, wide: true, cell: (row) => <Test backup={row} /> };
const actions: Column<Backup> = { id: "actions", name: text.operations.actions, share: 3.8, cell: (row) => <Actions backup={row} /> };

const OF_ONE_VM: Column<Backup>[] = [
  taken,
  state,
  { id: "policy", name: t.policy, wide: true, share: 0.8, cell: ({ policy }) => policy || t.byHand },
  stores,
  { id: "added", name: t.added, number: true, wide: true, share: 0.8, sortKey: ({ addedBytes = 0 }) => Number(addedBytes), cell: ({ addedBytes }) => addedBytes && bytes(addedBytes) },
  { id: "frozen", name: text.snapshots.frozen, share: 1.2, wide: true, cell: ({ state, frozen }) => state === "complete" && (frozen ? text.snapshots.isFrozen : t.notFrozen) },
  test,
  actions,
];

const OF_MANY_VMS: Column<Backup>[] = [
  { id: "vm", name: t.vm, share: 1.3, sortKey: ({ vm = "" }) => vm, cell: ({ vm }) => vm },
  { id: "project", name: text.columns.project, wide: true, share: 0.8, sortKey: ({ project = "" }) => project, cell: ({ project }) => project },
  taken,
  { ...state, wide: true },
  stores,
  { id: "size", name: t.size, number: true, wide: true, share: 0.7, sortKey: ({ sizeMib = 0 }) => Number(sizeMib), cell: ({ sizeMib }) => mib(sizeMib) },
  test,
  actions,
];

interface Props {
  name: string;
  /** Absent while they are read. */
  backups?: Backup[];
  manyVms?: boolean;
  empty: string;
}

export const BackupTable = ({ name, backups, manyVms, empty }: Props) => (
  <Table
    secondary
    name={name}
    columns={manyVms ? OF_MANY_VMS : OF_ONE_VM}
    rows={backups ?? []}
    id={({ id = "" }) => id}
    order="-taken"
    rowLabel={({ vm, takenAt = "" }) => `${vm} ${exactTime(takenAt)}`}
    empty={<p>{backups ? empty : text.vms.loading}</p>}
  />
);
