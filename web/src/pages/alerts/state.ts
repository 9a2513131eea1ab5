// Alerts need attention while they fire and are neither acknowledged nor silenced.
import type { Alert } from "../../api/schema";

export const needsAttention = (alert: Alert) => alert.state === "firing" && !alert.acknowledgedBy && !alert.silence;

/** The displayed state, which distinguishes silenced and acknowledged alerts from other firing ones. */
export function alertState(alert: Alert): string {
  if (alert.state !== "firing") return alert.state ?? "";
  return alert.silence ? "silenced" : alert.acknowledgedBy ? "known" : "firing";
}
