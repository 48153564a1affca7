/**
 * Parses and formats the steps of a schedule. `at 0.012 s deliver n1>n2 append-entries` delivers the oldest in-flight
 * message of that type from n1 to n2, and `append-entries 3` means the third oldest. With `since 0.01 s`, only
 * messages sent from that time on count, so the step keeps its meaning when earlier steps are removed.
 */
import { unknownName } from '../diagnostics/did-you-mean.ts';
import { ScheduleSyntaxError, secondsOf } from './fault-syntax.ts';

/** Identifies an in-flight message. */
export interface MessageAt {
  readonly from: string;
  readonly to: string;
  readonly type: string;
  /** Its rank by age among the messages with the same sender, receiver, and type. The oldest is 1. */
  readonly place: number;
  /** Excludes the messages that were sent before this time, in nanoseconds. It applies only to any-order runs. */
  readonly since?: number;
}

export type Step =
  | { readonly does: 'deliver'; readonly message: MessageAt }
  /** Delivers a duplicate and leaves the message in flight. */
  | { readonly does: 'copy'; readonly message: MessageAt }
  | { readonly does: 'lose'; readonly message: MessageAt }
  /** Postpones the delivery by `ms`. It applies only to timed runs. */
  | { readonly does: 'delay'; readonly message: MessageAt; readonly ms: number }
  /** Completes the node's oldest pending sync. */
  | { readonly does: 'sync'; readonly node: string }
  | { readonly does: 'start'; readonly node: string }
  /** Lets one of the node's clients send the workload's next op. */
  | { readonly does: 'ask'; readonly node: string }
  | { readonly does: 'fire'; readonly node: string; readonly timer: string }
  /** Crashes the node. Its first `kept` unsynced writes survive. */
  | { readonly does: 'crash'; readonly node: string; readonly kept: number }
  /** Makes the node's wall clock jump by `ms`. */
  | { readonly does: 'bump'; readonly node: string; readonly ms: number }
  /** Asks the node `by` to add `node` to the cluster or to remove it. */
  | { readonly does: 'add' | 'remove'; readonly node: string; readonly by: string };

export interface TimedStep {
  /** Nanoseconds since the run began. */
  readonly at: number;
  readonly step: Step;
}

const grammar = /^(?:at )?(\d+(?:\.\d+)?) ?s (\S+) (\S+?)(?:>(\S+))?(?: (.+))?$/s;

/** A message type that is not a single word is written as a JSON string. */
const message = {
  pattern: /^("(?:[^"\\]|\\.)*"|\S+)(?: ([1-9]\d*))?(?: since (\d+(?:\.\d+)?) ?s)?$/,
  example: 'n1>n2 append-entries',
};

/** The syntax that follows each verb and its node. */
const argumentSyntax: Readonly<Record<Step['does'], { readonly pattern: RegExp; readonly example: string }>> = {
  deliver: message,
  copy: message,
  lose: message,
  delay: {
    pattern: /^("(?:[^"\\]|\\.)*"|\S+)(?: ([1-9]\d*))? by (\d+) ms$/,
    example: 'n1>n2 append-entries by 200 ms',
  },
  fire: { pattern: /^(.+)$/s, example: 'n1 election' },
  crash: { pattern: /^keeping (\d+)$/, example: 'n1 keeping 2' },
  bump: { pattern: /^([+-]\d+) ms$/, example: 'n1 +100 ms' },
  add: { pattern: /^by (\S+)$/, example: 'n3 by n1' },
  remove: { pattern: /^by (\S+)$/, example: 'n3 by n1' },
  sync: { pattern: /^$/, example: 'n1' },
  start: { pattern: /^$/, example: 'n1' },
  ask: { pattern: /^$/, example: 'n1' },
};

const verbs = Object.keys(argumentSyntax) as readonly Step['does'][];
const messageVerbs: readonly Step['does'][] = ['deliver', 'copy', 'lose', 'delay'];

export const isAskStep = (text: string): boolean => /^(?:at )?[\d.]+ ?s ask /.test(text);

/** Parses one step. Throws `ScheduleSyntaxError` on a syntax error. */
export function readTimedStep(text: string, nodeIds: readonly string[]): TimedStep {
  const [, seconds, verb = '', node = '', to, rest = ''] = grammar.exec(text) ?? [];
  if (seconds === undefined) {
    throw new ScheduleSyntaxError(0, `expected a step, such as at 0.012 s deliver n1>n2 append-entries, got "${text}"`);
  }
  const does = verbs.find((each) => each === verb);
  if (does === undefined) throw new ScheduleSyntaxError(text.indexOf(verb), unknownName('step', verb, verbs));
  const { pattern, example } = argumentSyntax[does];
  const [match, ...parts] = pattern.exec(rest) ?? [];
  const by = does === 'add' || does === 'remove' ? parts[0] : undefined;
  const unknown = [node, to, by].find((id) => id !== undefined && !nodeIds.includes(id));
  if (unknown !== undefined)
    throw new ScheduleSyntaxError(text.lastIndexOf(unknown), unknownName('node', unknown, nodeIds));
  if (match === undefined || messageVerbs.includes(does) !== (to !== undefined)) {
    throw new ScheduleSyntaxError(text.indexOf(verb), `expected a step such as ${does} ${example}, got "${text}"`);
  }
  return { at: nsOf(seconds), step: stepOf(does, node, to ?? '', parts) };
}

const nsOf = (seconds: string): number => Math.round(Number(seconds) * 1e9);

function stepOf(
  does: Step['does'],
  node: string,
  to: string,
  [first = '', second = '1', third = '']: readonly string[],
): Step {
  switch (does) {
    case 'deliver':
    case 'copy':
    case 'lose':
    case 'delay': {
      const type = first.startsWith('"') ? (JSON.parse(first) as string) : first;
      const message = { from: node, to, type, place: Number(second) };
      if (does === 'delay') return { does, message, ms: Number(third) };
      return { does, message: third === '' ? message : { ...message, since: nsOf(third) } };
    }
    case 'fire':
      return { does, node, timer: first };
    case 'crash':
      return { does, node, kept: Number(first) };
    case 'bump':
      return { does, node, ms: Number(first) };
    case 'add':
    case 'remove':
      return { does, node, by: first };
    default:
      return { does, node };
  }
}

export const writeTimedStep = ({ at, step }: TimedStep): string => `at ${secondsOf(at)} s ${writeStep(step)}`;

export const writeStep = (step: Step): string => `${step.does} ${formatArguments(step)}`;

function formatArguments(step: Step): string {
  switch (step.does) {
    case 'deliver':
    case 'copy':
    case 'lose':
    case 'delay': {
      const { from, to, type, place, since } = step.message;
      const sinceClause = since === undefined ? '' : ` since ${secondsOf(since)} s`;
      const word = /^[^\s"]+$/.test(type) ? type : JSON.stringify(type);
      return `${from}>${to} ${word}${place === 1 ? '' : ` ${place}`}${step.does === 'delay' ? ` by ${step.ms} ms` : sinceClause}`;
    }
    case 'fire':
      return `${step.node} ${step.timer}`;
    case 'crash':
      return `${step.node} keeping ${step.kept}`;
    case 'bump':
      return `${step.node} ${step.ms < 0 ? '' : '+'}${step.ms} ms`;
    case 'add':
    case 'remove':
      return `${step.node} by ${step.by}`;
    default:
      return step.node;
  }
}
