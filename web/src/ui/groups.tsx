// Groups of form fields. A titled group is collapsed unless one of its fields has been edited.
import type { Values } from "./draft";
import type { FieldSpec } from "./field";

export interface Group {
  id: string;
  /** Empty for the group that is always open. */
  title: string;
  fields: FieldSpec[];
}

interface Props {
  groups: Group[];
  values: Values;
  input: (field: FieldSpec) => preact.VNode;
}

const isUsed = ({ name, value = "" }: FieldSpec, values: Values) => (values[name] ?? "") !== value;

export const Groups = ({ groups, values, input }: Props) => (
  <>
    {groups.map(({ id, title, fields }) =>
      title ? (
        <details key={id} open={fields.some((field) => isUsed(field, values)) || undefined}>
          <summary>{title}</summary>
          <div class="fields">{fields.map(input)}</div>
        </details>
      ) : (
        <div key={id} class="fields">
          {fields.map(input)}
        </div>
      ),
    )}
  </>
);
