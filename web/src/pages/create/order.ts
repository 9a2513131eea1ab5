// The delay of a VM's start order. As in the CLI, an order has one unless the user turns it off.
import { SECONDS } from "../../edit/codec";
import { text } from "../../text";
import type { FieldSpec } from "../../ui/field";
import { toMs } from "../../ui/time";

const f = text.create.fields;
const DEFAULT_DELAY = "10s";

/** Converts a typed delay; `undefined` for 0. */
export const delaySeconds = (typed = "") => toMs(typed.trim() || DEFAULT_DELAY) / 1000 || undefined;

/** The field for the delay. It appears once the field `after` names a VM. */
export const delayField = (name: string, after: string): FieldSpec => ({ ...SECONDS.field, name, label: f.startDelay, hint: f.startDelayHint, placeholder: DEFAULT_DELAY, when: (values) => Boolean(values[after]?.trim()) });

/** The CLI's option for the names. `--start-after` would add a delay. */
export const orderOption = (typedDelay?: string) => (delaySeconds(typedDelay) ? "start-after" : "failover-after");
