// An object's notes. They are plain text, in which web addresses become links.
import { text } from "../text/more";
import { ActionGroup } from "./outdated";

const t = text.notes;
/** An http or https address, without the punctuation of the sentence around it. */
const ADDRESS = /(\bhttps?:\/\/[^\s<>"]*[^\s<>".,;:!?)\]'])/i;

/** The section with the notes. Without `edit`, the user may only read them. */
export function Notes({ notes, edit }: { notes?: string; edit?: () => void }) {
  if (!notes && !edit) return null;
  return (
    <section class="notes">
      <header>
        <h2>{t.title}</h2>
        {edit && (
          <ActionGroup>
            <button type="button" class="small" onClick={edit}>
              {notes ? t.edit : t.add}
            </button>
          </ActionGroup>
        )}
      </header>
      {notes && (
        <p>
          {notes.split(ADDRESS).map((part, index) =>
            index % 2 ? (
              <a key={index} href={part} target="_blank" rel="noopener noreferrer">
                {part}
              </a>
            ) : (
              part
            ),
          )}
        </p>
      )}
    </section>
  );
}
