// The Ctrl K dialog. It takes input at once, even if the search itself is still being loaded.
import { useState } from "preact/hooks";
import { loadMore, useMore } from "../pages/lazy";
import { text } from "../text";
import { Dialog, closeDialog } from "../ui/dialog";

export function Palette() {
  const [typed, setTyped] = useState("");
  const Search = useMore()?.Search;
  void loadMore();
  return (
    <Dialog title={text.palette.title} large onClose={closeDialog}>
      {Search ? (
        <Search typed={typed} setTyped={setTyped} />
      ) : (
        <input type="text" aria-label={text.palette.label} placeholder={text.palette.label} value={typed} onInput={(event) => setTyped(event.currentTarget.value)} />
      )}
    </Dialog>
  );
}
