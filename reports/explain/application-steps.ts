/** Turns the recorded steps and the faults of a scenario's or an audit's run into the trace of an application. */

import { accessOf, callerOf, outcomeOf } from '../../application/causes/step-details.ts';
import { type Access, AccessReader } from '../../application/statements/access.ts';
import { getOrInsert, groupBy } from '../../checkers/group-by.ts';
import type { ApplicationStep, ApplicationTrace } from '../../harness/explanations/application-trace.ts';
import { type ProgramStep, shortened } from '../../harness/recording/program-steps.ts';
import { isFaultOp } from '../../harness/spec/fault.ts';
import { scenarioService } from '../../harness/spec/spec.ts';
import { isDatabaseProtocol } from '../../harness/systems/databases.ts';
import { displayValue } from '../../history/display.ts';
import { nsPerMs } from '../../history/time-units.ts';
import { beginsFault } from '../../node-contract/fault.ts';
import { handshake, noiseIn, readableStep } from './program-noise.ts';
import type { Lines } from './spans.ts';
import { describeFault } from './step-text.ts';

type Step = ApplicationStep;

const titleLength = 60;
const testSender = 'clients';

export interface TraceWithFaults extends ApplicationTrace {
  /** The steps at which faults begin. */
  readonly faults: readonly Step[];
}

/** Numbers a scenario's requests as the text of its trace does, and the ops of a workload by their first steps. */
class Requests {
  readonly titles: string[] = [];
  readonly #history: Lines;
  readonly #indexesOfOps = new Map<number, number>();

  constructor(history: Lines) {
    this.#history = history;
  }

  indexOf({ from, text, op, call, isGuessed }: ProgramStep): number | undefined {
    if (call !== undefined && from === testSender)
      this.titles[call - 1] ??= shortened(/^[A-Z]+ \/\S*/.exec(text)?.[0] ?? text, titleLength);
    if (isGuessed || op === undefined) return undefined;
    if (call !== undefined) return call - 1;
    const { f, value } = this.#history.op(op);
    if (f === scenarioService) return undefined;
    return getOrInsert(
      this.#indexesOfOps,
      op,
      () => this.titles.push(shortened(`${f} ${displayValue(value)}`, titleLength)) - 1,
    );
  }
}

function stepsOf(step: ProgramStep, request: number | undefined, access: Access | undefined): readonly Step[] {
  const { kind, action, from, to, connection, sentNs, lockWaitNs, response, protocol, isDelayed } = step;
  const sentMs = sentNs / nsPerMs;
  const common = {
    atMs: sentMs,
    node: from,
    text: step.text,
    ...(step.decoded && { decoded: step.decoded }),
    ...(request !== undefined && { request }),
  };
  if (from === testSender && kind === 'request') {
    const sent = { ...common, kind, node: to! };
    const { response: text = '', respondedMs: atMs, ...rest } = outcomeOf(step);
    return atMs === undefined ? [sent] : [sent, { ...sent, ...rest, kind: 'reply', text, atMs }];
  }
  const detailed = {
    ...common,
    ...(to && { to }),
    ...(connection && { connection }),
    ...callerOf(step),
    ...outcomeOf(step),
  };
  if (kind === 'hold')
    return action === 'discards' ? [] : [{ ...detailed, kind: action === 'holds' ? kind : 'release' }];
  if (kind !== 'request' || access === undefined) return [{ ...detailed, kind: kind === 'request' ? 'message' : kind }];
  // A call of another service precedes the statements of that service.
  const atMs = protocol === 'http' ? sentMs : (lockWaitNs ?? response?.sentNs ?? sentNs) / nsPerMs;
  return [
    {
      ...detailed,
      kind: 'statement',
      atMs,
      sentMs,
      ...accessOf(access),
      ...(isDelayed && { isDelayed }),
    },
  ];
}

/** A transaction belongs to a request if those of its statements that name one agree. */
function withRequestsOfTransactions(steps: readonly Step[]): readonly Step[] {
  const owners = new Map<number | undefined, number | undefined>();
  for (const [transaction, statements] of groupBy(steps, (step) => step.transaction)) {
    const [request, other] = new Set(statements.flatMap((each) => each.request ?? []));
    if (transaction !== undefined && other === undefined) owners.set(transaction, request);
  }
  return steps.map((step) => {
    const request = owners.get(step.transaction);
    return request === undefined ? step : { ...step, request };
  });
}

/** A fault is placed at its invocation, but only its completion lists the nodes that it affected. */
function faultsIn(history: Lines, nodeIds: readonly string[]): readonly { step: Step; begins: boolean }[] {
  const lines = [...(history.nemesisLines?.() ?? Array(history.length).keys())]
    .map((line) => history.op(line))
    .filter(isFaultOp);
  return lines.flatMap(({ time }, i) => {
    const op = lines[i + 1];
    if (i % 2 === 1 || op === undefined || op.error !== undefined) return [];
    const nodes = 'nodes' in op.value ? op.value.nodes : undefined;
    if (nodes?.length === 0) return [];
    const node = nodes?.length === 1 && (op.f === 'kill' || op.f === 'start') ? nodes[0]! : '';
    const [kind, text] =
      node === ''
        ? (['fault', describeFault(op, nodeIds).replace(/\.$/, '')] as const)
        : op.f === 'kill'
          ? (['crash', `${node} is killed`] as const)
          : (['restart', `${node} is started again`] as const);
    return { step: { kind, node, text, atMs: time / nsPerMs }, begins: beginsFault(op.f) };
  });
}

/** The steps need `shownStep` before any output. */
export function applicationTraceOf(
  recorded: readonly ProgramStep[],
  history: Lines,
  nodeIds: readonly string[],
): TraceWithFaults {
  const readable = recorded.map(readableStep);
  const noise = noiseIn(readable);
  const databases = new Set(recorded.flatMap(({ protocol, to }) => (isDatabaseProtocol(protocol) ? to : [])));
  const [reader, requests] = [new AccessReader(), new Requests(history)];
  const steps = readable.flatMap((step, i) => {
    const { kind, from, text } = step;
    const access = from === testSender ? undefined : reader.readStep(recorded[i]!);
    const isInternal =
      kind === 'file' ? databases.has(from) : from !== testSender && kind === 'request' && handshake.test(text);
    return noise.has(step) || isInternal ? [] : stepsOf(step, requests.indexOf(step), access);
  });
  const faults = faultsIn(history, nodeIds);
  return {
    requests: Array.from(requests.titles, (title = '') => title),
    steps: [...withRequestsOfTransactions(steps), ...faults.map(({ step }) => step)].sort((a, b) => a.atMs - b.atMs),
    faults: faults.flatMap(({ step, begins }) => (begins ? step : [])),
  };
}
