import type { Api } from "./api";

/** A cache of documents by digest. The content for a digest never changes. */
const documents = new Map<string, unknown>([["", {}]]);

/** Reads a release's PAR sheet or report. The empty digest gives an empty object. */
export async function readDocument<T>(api: Api, digest: string): Promise<Partial<T>> {
  for (let bytes = ""; !documents.has(digest);) {
    const { data, size } = await api.any("StudioService/GetBlob", { digest, offset: String(bytes.length) });
    bytes += atob(data);
    if (bytes.length < Number(size)) continue;
    documents.set(digest, JSON.parse(new TextDecoder().decode(Uint8Array.from(bytes, (byte) => byte.charCodeAt(0)))));
  }
  return documents.get(digest) as Partial<T>;
}
