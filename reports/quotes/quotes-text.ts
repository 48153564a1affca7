/** The requests and replies of the headline's ops, as lines of text. */

import type { QuotedOp } from '../../harness/explanations/quoted-op.ts';
import type { Results } from '../../harness/results/results.ts';
import { displayText, displayTime, plural, truncate } from '../../history/display.ts';
import type { ClientExchange } from '../../node-contract/service.ts';
import { endsOf, quotesIn } from './quoted-ops.ts';

export const quotesTitle = 'Requests and replies';
export const nothingRecorded = 'no reply was recorded';

/** A cluster's trace may be as short as this, so that the quotes fit on the same screen. */
export const clusterLinesMinWithQuotes = 7;

const opsMax = 4;
const exchangesMax = 3;
const widthMin = 30;

const asOneLine = (text: string): string => displayText(text.trim().replace(/\s+/g, ' '));

/** Returns one line if both texts fit. Otherwise the request has one line, and the reply has up to `replyLinesMax`. */
function linesOfExchange(exchange: ClientExchange, width: number, replyLinesMax: number): readonly string[] {
  const [request, reply] = [asOneLine(exchange.request), `→ ${asOneLine(exchange.reply)}`];
  if (request.length + 1 + reply.length <= width) return [`${request} ${reply}`];
  if (replyLinesMax === 0) {
    const start = truncate(request, Math.max(Math.floor(width / 3), width - 1 - reply.length));
    return [truncate(`${start} ${reply}`, width)];
  }
  const shown = truncate(reply, width * replyLinesMax);
  const count = Math.ceil(shown.length / width);
  return [
    truncate(request, width),
    ...Array.from({ length: count }, (_, i) => shown.slice(i * width, (i + 1) * width)),
  ];
}

/** A client may repeat a request to confirm its reply. */
const withoutRepeats = (exchanges: readonly ClientExchange[]): readonly ClientExchange[] =>
  exchanges.filter(
    ({ request, reply }, i) => request !== exchanges[i - 1]?.request || reply !== exchanges[i - 1]?.reply,
  );

function linesOfOps(ops: readonly QuotedOp[], columns: number, replyLinesMax: number): readonly string[] {
  const timeWidth = Math.max(...ops.map(({ atNs }) => displayTime(atNs).length));
  const nodeWidth = Math.max(...ops.map(({ node = '' }) => node.length));
  return ops.flatMap(({ atNs, node = '', text, exchanges }) => {
    const start = displayText(`    ${displayTime(atNs).padStart(timeWidth)}  ${node.padEnd(nodeWidth)}  `);
    const width = Math.max(widthMin, columns - start.length);
    const lines = withoutRepeats(exchanges)
      .slice(-exchangesMax)
      .flatMap((exchange) => linesOfExchange(exchange, width, replyLinesMax));
    if (lines.length === 0) lines.push(truncate(`${nothingRecorded}: ${asOneLine(text)}`, width));
    return lines.map((line, i) => (i === 0 ? start : ' '.repeat(start.length)) + line);
  });
}

/** Returns a title and the exchanges, which are shortened to fit `linesMax` if possible. Returns nothing if there are none. */
export function describeQuotes(results: Pick<Results, 'quotes'>, columns: number, linesMax = 9): readonly string[] {
  const all = quotesIn(results).filter(({ isInHeadline }) => isInHeadline);
  if (all.every(({ exchanges }) => exchanges.length === 0)) return [];
  const ops = endsOf(all, opsMax);
  const omitted = all.length - ops.length;
  const layouts = [2, 1, 0].map((replyLinesMax) => linesOfOps(ops, columns, replyLinesMax));
  return [
    `  ${quotesTitle}${omitted === 0 ? '' : ` (${plural(omitted, 'op')} omitted)`}:`,
    ...(layouts.find(({ length }) => length < linesMax) ?? layouts.at(-1)!),
  ];
}
