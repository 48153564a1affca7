/** Describes events in the sentences of a trace. They may contain user data, so they must never be rendered as HTML. */
import { isFaultOp } from '../harness/spec/fault.ts';
import { displayText } from '../history/display.ts';
import type { Op } from '../history/op.ts';
import { describeCompletion, describeInvocation } from '../reports/explain/op-text.ts';
import { type Span, spanAt } from '../reports/explain/spans.ts';
import { describeEvent, describeFault, describeLoss } from '../reports/explain/step-text.ts';
import type { Tape, TapeEvent } from './tape.ts';

/** Returns the span of a client op's invocation or completion. */
export const spanOf = ({ type, index }: Op, { history }: Tape): Span =>
  spanAt(history, type === 'invoke' ? index : history.invocationOf(index));

export const describeTapeEvent = (event: TapeEvent, tape: Tape): string =>
  displayText(sentenceOf(event, tape)).replace(/\.$/, '');

function sentenceOf(event: TapeEvent, tape: Tape): string {
  switch (event.is) {
    case 'step':
      // The details below the list show a message in full.
      return describeEvent(event, 0.25);
    case 'release':
      return `${event.node} finishes syncing and sends the messages that were waiting for it`;
    case 'loss':
      return describeLoss(event.message, event.fate);
    case 'change': {
      const { node, role, term } = event.change;
      return role === 'down' || role === 'paused' ? `${node} is ${role}` : `${node} becomes ${role} in term ${term}`;
    }
    case 'line': {
      const { op } = event;
      if (op.process !== 'nemesis')
        return (op.type === 'invoke' ? describeInvocation : describeCompletion)(spanOf(op, tape));
      if (op.f === 'phase') return `Phase: ${op.value}`;
      return isFaultOp(op) ? describeFault(op, tape.test.nodeIds) : 'The nodes have converged';
    }
  }
}
