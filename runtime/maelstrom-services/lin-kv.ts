/** `lin-kv`: a linearizable store. */
import type { Json } from '../../node-contract/message.ts';
import { isKeyValueRequest, keyOf, keyValueStep } from './key-value.ts';
import { type ProvidedService, replyWith, unsupported } from './service.ts';

export function linKv(): ProvidedService {
  const values = new Map<string, Json>();
  return {
    answer(_client, request) {
      if (!isKeyValueRequest(request)) return unsupported('lin-kv', request);
      const key = keyOf(request);
      const { answer, written } = keyValueStep(request, values.get(key));
      if (written !== undefined) values.set(key, written);
      return replyWith(request, answer);
    },
  };
}
