// Reads a guest's serial console log incrementally.
import { get } from "../api/call";
import type { ConsoleLog } from "../api/schema";

const BYTES_MAX = 1024 * 1024;

/** A reader that remembers its offset in the log. `vm` is the VM's path in the API. */
export class Log {
  private offset = "0";
  private last: Promise<unknown> = Promise.resolve();

  constructor(private vm: string, private signal: AbortSignal) {}

  /** Passes the output since the last read to `show`, in pieces. Concurrent reads are serialised. */
  read(show: (text: string) => void | Promise<void>): Promise<void> {
    const result = this.last.then(() => this.readRemaining(show));
    this.last = result.catch(() => undefined);
    return result;
  }

  private async readRemaining(show: (text: string) => void | Promise<void>): Promise<void> {
    for (;;) {
      const { text = "", nextOffset = "0" } = await get<ConsoleLog>(`${this.vm}:consoleLog?offset=${this.offset}&bytesMax=${BYTES_MAX}`, this.signal);
      // A guest that restarts, or moves to another host, may begin a new log.
      const restarted = Number(nextOffset) < Number(this.offset);
      this.offset = restarted ? "0" : nextOffset;
      if (text && !restarted) await show(text);
      if (!text && !restarted) return;
    }
  }
}
