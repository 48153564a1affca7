/** The same run with its crash after another file operation of the same node. */
export interface MovedCrash {
  /** The number of file operations by which the crash has moved. */
  readonly distance: number;
  /** The operation that the crash then follows. */
  readonly operation: string;
  /** The time of that operation. Absent in runs that earlier builds have stored. */
  readonly atNs?: number;
  /** Whether that run passed the violated check, and violated no other. Otherwise it had the same violation. */
  readonly passes: boolean;
}

/** The place among a node's file operations at which a crash has led to a violation. */
export interface CrashWindow {
  readonly node: string;
  readonly fault: 'kill' | 'lose-unfsynced';
  /** Nanoseconds since the load began. */
  readonly atNs: number;
  /** The node's last file operation before the crash. */
  readonly after: string;
  /** The one that it makes next if the crash comes later. Absent if it makes none within a second, or if that run differs earlier. */
  readonly before?: string | undefined;
  /** The nearest earlier crash that was seen to pass, or else the furthest that was tried. Absent if no experiment was conclusive. */
  readonly earlier?: MovedCrash | undefined;
  /** The same for a later crash. */
  readonly later?: MovedCrash | undefined;
  /** The node's last log lines before the crash, without routine ones. */
  readonly lastLogs: readonly string[];
}

/** Whether moving the crash has made the violation disappear. */
export const isConfirmed = ({ earlier, later }: CrashWindow): boolean =>
  earlier?.passes === true || later?.passes === true;
