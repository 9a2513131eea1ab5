// Saves a month's costs as a CSV file.
import { get } from "../../api/call";
import type { ListCostsResponse } from "../../api/schema";
import { saveFile } from "../../ui/save-file";

const HEAD = ["month", "project", "provider", "region", "label_key", "label_value", "own_hosts", "rented", "total", "expected", "currency"];

/** Quotes a text. An apostrophe keeps spreadsheets from running it as a formula, also those that split lines at `;`. */
const quote = (value = "") => `"${value.replace(/(^|;)(?=[\t\r\n]|[\s"]*[=+\-@])/g, "$1'").replaceAll('"', '""')}"`;

/** Writes millionths as a decimal number, without rounding. */
const decimal = (micros = "0") => micros.padStart(7, "0").replace(/\d{6}$/, ".$&");

/** Downloads a line for each combination of project, provider, region and label. */
export async function downloadCsv(month: string): Promise<void> {
  const { costs = [], currency } = await get<ListCostsResponse>(`/v1/costs?by=account&month=${month}`);
  const lines = costs.map((row) => [
    ...[month, row.unused ? "(unused)" : row.project, row.provider, row.region, row.labelKey, row.labelValue].map(quote),
    ...[row.ownMicros, row.rentedMicros, row.totalMicros, row.expectedMicros].map(decimal),
    quote(currency),
  ]);
  const file = new Blob([HEAD, ...lines].map((cells) => `${cells.join(",")}\r\n`), { type: "text/csv" });
  saveFile(`cost-${month}.csv`, file);
}
