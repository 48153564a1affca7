import { SpecError } from './bad-input.ts';

/** Thrown if the simulator for Node.js refuses something that works under the supervisor. Commands then start again there. */
export class SupervisorNeeded extends SpecError {
  /** A clause such as `n1 called child_process.spawn at server.js:15`. */
  readonly need: string;

  constructor(message: string, need: string) {
    super(message, { code: 'unsupported' });
    this.need = need;
  }
}
