/** `lin-tso`: a linearizable timestamp oracle that counts up by one. */
import { type ProvidedService, replyWith, unsupported } from './service.ts';

export function linTso(): ProvidedService {
  let next = 0;
  return {
    answer: (_client, request) =>
      request.type === 'ts' ? replyWith(request, { type: 'ts_ok', ts: next++ }) : unsupported('lin-tso', request),
  };
}
