/** Treats each mail, and each successful call that may change something, as a new row. */

import type { StandInState } from '../../../harness/systems/stand-ins.ts';
import type { Change } from '../../serial/outcome.ts';
import type { Store } from './store.ts';

const safeMethods = ['GET', 'HEAD', 'OPTIONS'];
const idempotentMethods = ['PUT', 'DELETE'];

export class StandInStore implements Store {
  readonly idColumns = {};
  readonly #table: string;
  readonly #state: StandInState;
  #marked = { calls: 0, mail: 0 };

  constructor(table: string, state: StandInState) {
    this.#table = table;
    this.#state = state;
  }

  async mark(): Promise<void> {
    this.#marked = { calls: this.#state.calls.length, mail: this.#state.mail.length };
  }

  async changes(): Promise<readonly Change[]> {
    const table = this.#table;
    const { host, responses } = this.#state;
    const calls = new Map<unknown, Change>();
    for (const call of this.#state.calls.slice(this.#marked.calls)) {
      const { method, path, body, status } = call;
      if (safeMethods.includes(method) || status >= 400) continue;
      const sent = { protocol: 'http', host, response: responses.get(call) ?? '' } as const;
      // Only the last such call of a path has a lasting effect.
      calls.set(idempotentMethods.includes(method) ? path : call, { table, after: { method, path, body }, sent });
    }
    // The text of a mail often has links and dates in forms that cannot be recognized as generated.
    const mail = this.#state.mail
      .slice(this.#marked.mail)
      .map(({ to, subject }): Change => ({ table, after: { to: to.join(', '), subject }, sent: { protocol: 'smtp' } }));
    return [...calls.values(), ...mail];
  }
}
