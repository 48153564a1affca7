/**
 * What happens next under any order, in words: `at 0.012 s deliver n1>n2 append-entries` is the oldest message of that type
 * which is under way from n1 to n2, and `append-entries 3` the third oldest. So a schedule of which a part is left out
 * still means much the same. One grammar reads and writes the words.
 */
import { unknownName } from '../diagnostics/did-you-mean.ts';
import { secondsOf, WrongWords } from './fault-words.ts';

/** A message under way. */
export interface MessageAt {
  readonly from: string;
  readonly to: string;
  readonly type: string;
  /** Among those from there to there with that type, from 1 for the oldest. */
  readonly place: number;
}

export type Step =
  | { readonly does: 'deliver'; readonly message: MessageAt }
  /** It arrives, and is under way still. */
  | { readonly does: 'copy'; readonly message: MessageAt }
  | { readonly does: 'lose'; readonly message: MessageAt }
  /** It comes so much later than it would have; only where messages have a time. */
  | { readonly does: 'delay'; readonly message: MessageAt; readonly ms: number }
  /** The node's oldest sync is done. */
  | { readonly does: 'sync'; readonly node: string }
  | { readonly does: 'start'; readonly node: string }
  /** A client of the node asks for what the workload has next. */
  | { readonly does: 'ask'; readonly node: string }
  | { readonly does: 'fire'; readonly node: string; readonly timer: string }
  /** Of the writes that were not synced, the first ones survive. */
  | { readonly does: 'crash'; readonly node: string; readonly kept: number }
  /** The node's wall clock jumps. */
  | { readonly does: 'bump'; readonly node: string; readonly ms: number }
  /** An operator asks the node `by` to take the node into the cluster, or out of it. */
  | { readonly does: 'add' | 'remove'; readonly node: string; readonly by: string };

export interface TimedStep {
  /** Nanoseconds since the run began. */
  readonly at: number;
  readonly step: Step;
}

const grammar = /^(?:at )?(\d+(?:\.\d+)?) ?s (\S+) (\S+?)(?:>(\S+))?(?: (.+))?$/s;

/** A type of message that is no single word stands in quotation marks. */
const message = { pattern: /^("(?:[^"\\]|\\.)*"|\S+)(?: ([1-9]\d*))?$/, example: 'n1>n2 append-entries' };

/** What follows each verb and its node. */
const rests: Readonly<Record<Step['does'], { readonly pattern: RegExp; readonly example: string }>> = {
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

const verbs = Object.keys(rests) as readonly Step['does'][];
const ofMessages: readonly Step['does'][] = ['deliver', 'copy', 'lose', 'delay'];

/** Whether a step in words has a client ask something. */
export const givesTurn = (text: string): boolean => /^(?:at )?[\d.]+ ?s ask /.test(text);

/** Throws WrongWords. */
export function readTimedStep(text: string, nodeIds: readonly string[]): TimedStep {
  const [, seconds, verb = '', node = '', to, rest = ''] = grammar.exec(text) ?? [];
  if (seconds === undefined) {
    throw new WrongWords(0, `expected a step, such as at 0.012 s deliver n1>n2 append-entries, got "${text}"`);
  }
  const does = verbs.find((each) => each === verb);
  if (does === undefined) throw new WrongWords(text.indexOf(verb), unknownName('step', verb, verbs));
  const { pattern, example } = rests[does];
  const [match, ...parts] = pattern.exec(rest) ?? [];
  const by = does === 'add' || does === 'remove' ? parts[0] : undefined;
  const unknown = [node, to, by].find((id) => id !== undefined && !nodeIds.includes(id));
  if (unknown !== undefined) throw new WrongWords(text.lastIndexOf(unknown), unknownName('node', unknown, nodeIds));
  if (match === undefined || ofMessages.includes(does) !== (to !== undefined)) {
    throw new WrongWords(text.indexOf(verb), `expected words such as ${does} ${example}, got "${text}"`);
  }
  return { at: Math.round(Number(seconds) * 1e9), step: stepOf(does, node, to ?? '', parts) };
}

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
      return does === 'delay' ? { does, message, ms: Number(third) } : { does, message };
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

export const writeStep = (step: Step): string => `${step.does} ${wordsOf(step)}`;

function wordsOf(step: Step): string {
  switch (step.does) {
    case 'deliver':
    case 'copy':
    case 'lose':
    case 'delay': {
      const { from, to, type, place } = step.message;
      const word = /^[^\s"]+$/.test(type) ? type : JSON.stringify(type);
      return `${from}>${to} ${word}${place === 1 ? '' : ` ${place}`}${step.does === 'delay' ? ` by ${step.ms} ms` : ''}`;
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
