// A volume's name, with a mark if guests can only read it.
import type { Volume } from "../../api/schema";
import { text } from "../../text/more";
import { Labels } from "../../ui/facts";

export const VolumeName = ({ volume: { name, readOnly } }: { volume: Volume }) => (
  <>
    {name} {readOnly && <Labels labels={{ [text.volumes.readOnly]: "" }} />}
  </>
);
