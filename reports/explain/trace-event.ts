import type { Span } from './spans.ts';
import type { LogEntry, NodeStep } from './step-log.ts';

/** Event priorities. The lowest are dropped first. The terminal never shows the negative ones. */
export const weights = {
  never: -2,
  inFile: -1,
  routine: 0,
  change: 1,
  typical: 2,
  notable: 3,
  near: 4,
  always: 5,
  evidence: 6,
} as const;

export interface TraceEvent {
  /** See `positionOf`. */
  readonly position: number;
  readonly atNs: number;
  /** Returns the event's sentence, followed by its details. Most events are never shown. */
  lines(scale: number): readonly string[];
  readonly weight: number;
  /** Only the last few events of a kind keep their priority. */
  readonly kind?: string;
  /** The time between this event and the evidence. It decides between events of equal weight. */
  readonly distanceNs?: number;
  /** The events of a lane share a column. Only the traces of programs have lanes. */
  readonly lane?: string;
  /** Whether this is the request or the response that its lane serves. It is shown with any other event of the lane. */
  readonly framesLane?: boolean;
  /** The op, if this event is its request or its response. */
  readonly span?: Span;
  /** The node's step, if this event is one. */
  readonly step?: NodeStep;
  /** See `ProgramStep.issue`. */
  readonly issue?: string | undefined;
  /** A step that tells this event in more detail, and so replaces it if both are shown. */
  readonly replacedBy?: LogEntry | undefined;
  /** The term, if this event only says that it began. */
  readonly term?: number;
}
