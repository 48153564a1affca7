/** A container image that has been unpacked for the simulator. It is plain data, so that threads can share it. */

/** The field `Healthcheck` of an image's configuration. Times are in nanoseconds, and 0 means the default. */
export interface ImageHealthCheck {
  readonly Test?: readonly string[];
  readonly Interval?: number;
  readonly Timeout?: number;
  readonly StartPeriod?: number;
  readonly StartInterval?: number;
  readonly Retries?: number;
}

/** The defaults of an image's containers. */
export interface ImageConfig {
  readonly entrypoint: readonly string[];
  readonly command: readonly string[];
  readonly environment: Readonly<Record<string, string>>;
  /** As in a Dockerfile, or empty. */
  readonly user: string;
  /** Empty if the image has none. */
  readonly workingFolder: string;
  /** In alphabetical order. */
  readonly volumes: readonly string[];
  /** The exposed TCP ports, in ascending order. */
  readonly ports: readonly number[];
  readonly stopSignal?: string;
  readonly healthCheck?: ImageHealthCheck;
}

export interface UnpackedImage {
  /** The name or the path under which it was requested. */
  readonly name: string;
  /** The digest of its configuration, such as `sha256:…`, which covers the content of all layers. */
  readonly digest: string;
  /** The real path of the folder with its files. They all belong to this user, who can read and write each. */
  readonly root: string;
  /**
   * The real path of a table of the files that do not belong to 0:0, or whose mode differs from that in `root`. A record has
   * 24 bytes in little-endian order: the inode number in 64 bits, and the user, the group, the permission bits, and a zero in 32
   * bits each. The records are sorted by inode number.
   */
  readonly ownersFile: string;
  readonly config: ImageConfig;
}
