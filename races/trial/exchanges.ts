/** Keeps the requests and responses of a run, from which a recorded request gets this run's generated values. */

import type { HttpRequest, HttpResponse, Position } from '../../application/http/http-messages.ts';
import { decompressed } from '../../runtime/user-tests/application.ts';
import type { Replay } from '../model/trial.ts';
import { valuesOf, withValues } from '../model/values.ts';

export interface Exchange {
  readonly request: HttpRequest;
  readonly response?: HttpResponse | undefined;
}

export class Exchanges {
  readonly #byPosition = new Map<string, Exchange>();

  add(position: Position, exchange: Exchange): void {
    this.#byPosition.set(String(position), exchange);
  }

  at(position: Position): Exchange | undefined {
    return this.#byPosition.get(String(position));
  }

  requestOf({ request, bindings }: Pick<Replay, 'request' | 'bindings'>): HttpRequest {
    const replacements = bindings.map(({ value, sources }) => {
      const [current = value] = sources.flatMap(({ position, path }) => {
        const exchange = this.at(position);
        return (
          (exchange && valuesOf(exchange.request, exchange.response && decompressed(exchange.response))[path]) ?? []
        );
      });
      return [value, current] as const;
    });
    return withValues(request, new Map(replacements));
  }
}
