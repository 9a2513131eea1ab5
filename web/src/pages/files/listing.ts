// Reads a directory in a backup.
import { useEffect, useState } from "preact/hooks";
import type { BackupFile, BackupFilesResponse, BackupFilesystem } from "../../api/schema";
import { streamed } from "../../api/streamed";
import { text } from "../../text/more";
import { type Place, requestFor } from "./place";

export interface Listing {
  found?: BackupFile;
  files: BackupFile[];
  /** The number of entries that the node has left out. */
  moreFiles?: number;
  isComplete?: boolean;
  error?: unknown;
}

const EMPTY: Listing = { files: [] };

/** Returns the entries that have arrived. The file systems stay after an error, so that the user can choose another one. */
export function useListing(place: Place): { listing: Listing; filesystems?: readonly BackupFilesystem[]; retry: () => void } {
  const request = requestFor("browse", place);
  const [attempt, setAttempt] = useState(0);
  const key = `${attempt} ${request.path}`;
  const [state, setState] = useState({ key, listing: EMPTY });
  const [filesystems, setFilesystems] = useState<readonly BackupFilesystem[]>();

  useEffect(() => {
    const end = new AbortController();
    let listing = EMPTY;
    const update = (changes: Partial<Listing>) => end.signal.aborted || setState({ key, listing: (listing = { ...listing, ...changes }) });
    const read = async () => {
      for await (const { found, filesystems, files, complete, moreFiles = "0" } of streamed<BackupFilesResponse>(request, end.signal)) {
        if (found) update({ found });
        if (filesystems) setFilesystems(filesystems);
        if (files) update({ files: [...listing.files, ...files] });
        if (complete) return update({ isComplete: true, moreFiles: Number(moreFiles) });
      }
      throw new Error(text.files.incomplete);
    };
    update({});
    read().catch((error: unknown) => update({ error }));
    return () => end.abort();
  }, [key]);

  return { listing: state.key === key ? state.listing : EMPTY, filesystems, retry: () => setAttempt(attempt + 1) };
}
