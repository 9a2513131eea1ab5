// Uploads a file in pieces that are small enough for any proxy. A piece is resent if there is no response.
import { question } from "./call";
import type { ImageFile, UploadImagePieceResponse } from "./schema";

const PIECE_BYTES = 256 * 1024;
const QCOW2 = "QFI\xfb";

interface Uploaded {
  holder?: string;
  files: ImageFile[];
}

/** Uploads a disk for an image, and reports the bytes sent so far. The cluster validates the content. */
export async function uploadDisk(disk: File, tell: (sent: number) => void, signal: AbortSignal): Promise<Uploaded> {
  const sizeBytes = String(disk.size);
  const upload = crypto.randomUUID();
  let holder: string | undefined;
  for (let offset = 0; ; offset += PIECE_BYTES) {
    const data = await base64(disk.slice(offset, offset + PIECE_BYTES));
    const answer = await question<UploadImagePieceResponse>("/v1/image-files", { upload, sizeBytes, offset: String(offset), data, holder }, signal);
    tell(Math.min(offset + PIECE_BYTES, disk.size));
    holder = answer.holder;
    if (answer.sha256) {
      const part = (await disk.slice(0, 4).arrayBuffer().then((head) => String.fromCharCode(...new Uint8Array(head)))) === QCOW2 ? "qcow2" : "raw";
      return { holder, files: [{ part, sha256: answer.sha256, sizeBytes }] };
    }
  }
}

function base64(piece: Blob): Promise<string> {
  return new Promise((done, failed) => {
    const reader = new FileReader();
    reader.onload = () => done(String(reader.result).split(",")[1] ?? "");
    reader.onerror = () => failed(reader.error);
    reader.readAsDataURL(piece);
  });
}
