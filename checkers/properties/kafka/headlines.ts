/** The headlines of the kafka checker's findings. */
import { commonHeadlines } from '../headlines.ts';

const pollSkip = { name: 'Consumer skipped messages' };
const pollBack = { name: 'Consumer moved backward in the log' };
const sendOrder = { name: "Producer's messages reordered" };
const dirtyRead = { name: 'Dirty read' };
const circularReads = { name: 'Circular dependency between transactions', at: 'all' } as const;

export const headlines = {
  'lost-beginning': commonHeadlines.lost,
  'lost-end': commonHeadlines.lost,
  unseen: commonHeadlines.lost,
  'poll-skip': pollSkip,
  'int-poll-skip': pollSkip,
  'subscribed-poll-skip': pollSkip,
  'nonmonotonic-poll': pollBack,
  'int-nonmonotonic-poll': pollBack,
  'subscribed-nonmonotonic-poll': pollBack,
  'nonmonotonic-send': sendOrder,
  'int-nonmonotonic-send': sendOrder,
  'precommitted-read': dirtyRead,
  G1a: dirtyRead,
  G1c: circularReads,
  'G1c-realtime': circularReads,
  'int-send-skip': { name: "Transaction's messages interleaved with others" },
  'polled-before-sent': { name: 'Message polled before it was sent', at: 'all' },
  'inconsistent-offsets': { name: 'Two messages at the same offset', at: 'all' },
} as const;
