/** A log line, a file operation, or a reply of a node. */
export interface NodeEvent {
  readonly node: string;
  /** Nanoseconds since the load began. */
  readonly atNs: number;
  readonly text: string;
}
