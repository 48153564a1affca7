import type { Span } from './spans.ts';
import type { LogEntry, NodeStep } from './step-log.ts';

/** Event priorities. The lowest are dropped first. */
export const weights = { routine: 0, change: 1, typical: 2, notable: 3, near: 4, always: 5 } as const;

export interface TraceEvent {
  /** See `positionOf`. */
  readonly position: number;
  readonly atNs: number;
  /** Returns the event's sentence, followed by its details. Most events are never shown. */
  lines(scale: number): readonly string[];
  readonly weight: number;
  /** Only the last few events of a kind keep their priority. */
  readonly kind?: string;
  /** The op, if this event is its request or its response. */
  readonly span?: Span;
  /** The node's step, if this event is one. */
  readonly step?: NodeStep;
  /** A step that tells this event in more detail, and so replaces it if both are shown. */
  readonly replacedBy?: LogEntry | undefined;
  /** The term, if this event only says that it began. */
  readonly term?: number;
}
