// Uploads a file in pieces that are small enough for any proxy. A piece is resent if there is no response.
import { post } from "./call";
import type { ImageFile, UploadImagePieceResponse } from "./schema";

const CHUNK_BYTES = 256 * 1024;
const QCOW2 = "QFI\xfb";

interface Uploaded {
  holder?: string;
  files: ImageFile[];
}

/** Uploads a disk for an image, and reports the bytes sent so far. The cluster validates the content. */
export async function uploadDisk(disk: File, onProgress: (sent: number) => void, signal: AbortSignal): Promise<Uploaded> {
  const sizeBytes = String(disk.size);
  const upload = crypto.randomUUID();
  let holder: string | undefined;
  for (let offset = 0; ; offset += CHUNK_BYTES) {
    const data = await base64(disk.slice(offset, offset + CHUNK_BYTES));
    const response = await post<UploadImagePieceResponse>("/v1/image-files", { upload, sizeBytes, offset: String(offset), data, holder }, signal);
    onProgress(Math.min(offset + CHUNK_BYTES, disk.size));
    holder = response.holder;
    if (response.sha256) return { holder, files: [{ part: await partOf(disk), sha256: response.sha256, sizeBytes }] };
  }
}

/** Many ISO images are bootable disks too, so only the name says what the file is for. */
export const isIsoFile = ({ name }: File) => /\.iso$/i.test(name);

async function partOf(disk: File): Promise<ImageFile["part"]> {
  if (isIsoFile(disk)) return "iso";
  return String.fromCharCode(...new Uint8Array(await disk.slice(0, 4).arrayBuffer())) === QCOW2 ? "qcow2" : "raw";
}

function base64(chunk: Blob): Promise<string> {
  return new Promise((done, failed) => {
    const reader = new FileReader();
    reader.onload = () => done(String(reader.result).split(",")[1] ?? "");
    reader.onerror = () => failed(reader.error);
    reader.readAsDataURL(chunk);
  });
}
