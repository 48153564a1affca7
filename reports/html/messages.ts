/** Selects the messages to embed in a report. */
import type { RecordedMessages } from '../../harness/message-log.ts';

/** More messages would be illegible and would bloat the page. */
export const messagesShownMax = 10_000;

const columnNames = ['from', 'to', 'type', 'sentUs', 'tookUs', 'sentMeanwhile', 'op', 'process'] as const;

/** Returns up to `messagesShownMax` messages, centered on `atMs` as far as possible. */
export function messagesAround(messages: RecordedMessages, atMs: number): RecordedMessages {
  const { places, types, total, sentUs } = messages;
  const at = sentUs.findIndex((us) => us >= atMs * 1000);
  const middle = at < 0 ? sentUs.length : at;
  const begin = Math.max(0, Math.min(middle - messagesShownMax / 2, sentUs.length - messagesShownMax));
  const columns = columnNames.map((name) => [name, messages[name].slice(begin, begin + messagesShownMax)]);
  return { places: [...places], types: [...types], total, ...Object.fromEntries(columns) };
}
