/** Packs ops into integer columns and a string table. */
import { InternedNames } from '../../harness/message-log.ts';
import { displayValue } from '../../history/display.ts';
import type { Span } from '../explain/spans.ts';
import { describeTransaction } from '../explain/transaction-text.ts';
import { makeColumns, neverUs, opTypes, type PageColumns } from './page-data.ts';

/** @param spans The ops, in invocation order. */
export function packOps(spans: readonly Span[]): { readonly texts: readonly string[]; readonly columns: PageColumns } {
  const texts = new InternedNames();
  // Index 0 stands for no text.
  texts.index('');
  const columns = makeColumns(spans.length);
  let lastUs = 0;
  spans.forEach((span, row) => {
    const startUs = Math.max(lastUs, Math.floor(span.startNs / 1000));
    columns.index[row] = span.index;
    // The typed array keeps the low 32 bits.
    columns.startDeltaUs[row] = startUs - lastUs;
    columns.startDeltaHigh[row] = Math.floor((startUs - lastUs) / 2 ** 32);
    columns.durationUs[row] =
      span.endNs === undefined
        ? neverUs
        : Math.min(neverUs - 1, Math.max(0, Math.round((span.endNs - span.startNs) / 1000)));
    columns.process[row] = span.process;
    columns.key[row] = span.key === undefined ? 0 : texts.index(displayValue(span.key, 80));
    if (span.f === 'txn') columns.input[row] = texts.index(describeTransaction(span));
    else {
      columns.input[row] = span.input === null ? 0 : texts.index(displayValue(span.input));
      // A read that returned nil says so.
      const hasOutput = span.type === 'ok' && (span.output !== null || span.f === 'read');
      columns.output[row] = hasOutput ? texts.index(displayValue(span.output)) : 0;
    }
    columns.error[row] = span.error === undefined ? 0 : texts.index(displayValue(span.error));
    columns.f[row] = texts.index(span.f);
    columns.node[row] = texts.index(span.node ?? '');
    columns.type[row] = opTypes.indexOf(span.type);
    lastUs = startUs;
  });
  return { texts: texts.all, columns };
}
