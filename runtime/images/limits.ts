/** The limits on one image, which keep a damaged one from exhausting the disk or the memory. */
export const limits = {
  /** For all layers together after decompression, and for an archive that has to be copied or decompressed. */
  bytes: 64e9,
  /** For all layers together, including implicit folders, and for an archive. */
  entries: 4_000_000,
  /** For the names and the link targets of those entries, which are kept in memory. */
  nameBytes: 500e6,
  jsonBytes: 16e6,
  /** For a PAX header or a GNU long name. */
  headerBytes: 1e6,
  layers: 1000,
  manifests: 10_000,
  indexDepth: 16,
  folderDepth: 256,
};
