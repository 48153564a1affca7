/** The HTTP endpoint that gives a test command the functions of a scenario. docs/reference/test-command.md describes it. */

import type { IncomingMessage, ServerResponse } from 'node:http';
import { type HttpMessage, textOf } from '../../application/http/http-messages.ts';
import { unknownName } from '../../harness/diagnostics/did-you-mean.ts';
import type { Hold } from '../../harness/scenarios/hold.ts';
import type { ScenarioContext } from '../../harness/scenarios/scenario.ts';
import { orUndefined } from '../../harness/support/or-undefined.ts';
import { truncate } from '../../history/display.ts';
import { isNetworkError, StillFailing, TestError } from '../scenarios/errors.ts';
import { sqlErrorCauseOf } from '../scenarios/sql/drivers.ts';
import { describeError } from '../with-timeout.ts';
import { readMessage } from './application.ts';
import type { CommandPhases } from './command-phases.ts';
import { type CommandTraffic, isAttempt, noReply } from './command-traffic.ts';

type Fields = Readonly<Record<string, unknown>>;

/** Resolves with the body of the reply, or with nothing for an empty object. */
type Route = (fields: Fields, request: HttpMessage) => unknown;

/** A failure that the command gets as a status, and that does not end the run. */
class Refusal extends Error {
  readonly status: number;

  constructor(status: number, cause: unknown) {
    super(describeError(cause));
    this.status = status;
  }
}

export interface ControlSetting {
  readonly context: ScenarioContext;
  readonly phases: CommandPhases;
  readonly traffic: CommandTraffic;
  /** Adds a line to the command's log, from which ftest also reads assertions. */
  readonly log: (line: string) => void;
  /** Ends the run. */
  readonly fail: (error: unknown) => void;
}

export class ControlEndpoint {
  readonly #setting: ControlSetting;
  readonly #routes: Map<string, Route>;
  #holdCount = 0;

  constructor(setting: ControlSetting) {
    const { context, phases, traffic } = setting;
    this.#setting = setting;
    const reading =
      (name: string, read: (fields: Fields) => object): Route =>
      (fields, request) => {
        traffic.begin(name, request)();
        return read(fields);
      };
    this.#routes = new Map(
      Object.entries<Route>({
        '/prepare': () => phases.prepare(),
        '/prepared': () => phases.prepared(),
        '/eventually': () => phases.eventually(),
        '/inject': (fields) => phases.inject(fieldOf(fields, 'fault', 'string')),
        '/holds': (fields) => this.#addHold(fields),
        '/sql': (fields, request) => this.#query(fields, request),
        '/calls': reading('/calls', (fields) => ({ calls: context.calls(fieldOf(fields, 'host', 'string')) })),
        '/mail': reading('/mail', () => ({ mail: context.mail() })),
        '/always': (fields) => this.#assert('always', fields),
        '/sometimes': (fields) => this.#assert('sometimes', fields),
      }),
    );
  }

  /** Answers one call. A wrong call ends the run, because a command that ignores the status would test something else. */
  async answer(path: string, incoming: IncomingMessage, outgoing: ServerResponse): Promise<void> {
    const reply = (status: number, body: unknown): void =>
      void outgoing.writeHead(status, { 'Content-Type': 'application/json' }).end(`${JSON.stringify(body ?? {})}\n`);
    const call = `${incoming.method} ${truncate(path, 80)}`;
    try {
      const request = await readMessage(incoming);
      const route = this.#routes.get(path);
      if (route === undefined) throw new TestError(unknownName('path', truncate(path, 80), this.#routes.keys()));
      if (incoming.method !== 'POST') throw new TestError('every call must be a POST');
      reply(200, await route(fieldsOf(request), request));
    } catch (error) {
      if (error instanceof Refusal) return reply(error.status, { error: error.message });
      const message = `the command's call of ${call} failed: ${describeError(error)}`;
      this.#setting.fail(error instanceof StillFailing ? error : new TestError(message));
    }
  }

  async #addHold({ pattern, ...options }: Fields): Promise<object> {
    if (pattern !== undefined && options.text !== undefined) throw new TestError('a hold takes either text or pattern');
    const text = pattern === undefined ? options.text : new RegExp(fieldOf({ pattern }, 'pattern', 'string'));
    const hold: Hold = await this.#setting.context.hold({ ...options, text: text as string });
    const id = ++this.#holdCount;
    this.#routes.set(`/holds/${id}/reached`, () =>
      hold.reached.catch((error) => Promise.reject(new Refusal(504, error))),
    );
    this.#routes.set(`/holds/${id}/release`, () => hold.release());
    return { id };
  }

  async #query(fields: Fields, request: HttpMessage): Promise<object> {
    const { values = [] } = fields;
    if (!Array.isArray(values)) throw new TestError('the field values must be an array');
    const [database, query] = [fieldOf(fields, 'database', 'string'), fieldOf(fields, 'query', 'string')];
    const end = this.#setting.traffic.begin('a query of /sql', request);
    try {
      const rows = await this.#setting.context.sql(database, query, values);
      end();
      return { rows };
    } catch (error) {
      end(noReply);
      if (isNetworkError(error)) throw new Refusal(503, error);
      throw isAttempt(request) && sqlErrorCauseOf(error) !== undefined ? new Refusal(422, error) : error;
    }
  }

  #assert(type: 'always' | 'sometimes', fields: Fields): void {
    const [message, condition] = [fieldOf(fields, 'message', 'string'), fieldOf(fields, 'condition', 'boolean')];
    const record = { assert_type: type, message, condition, hit: true, details: fields.details };
    this.#setting.log(JSON.stringify({ antithesis_assert: record }));
  }
}

function fieldsOf({ body }: HttpMessage): Fields {
  const fields: unknown = body === '' ? {} : orUndefined(() => JSON.parse(textOf(body)));
  if (typeof fields === 'object' && fields !== null && !Array.isArray(fields)) return fields as Fields;
  throw new TestError('the body must be empty or a JSON object');
}

interface FieldTypes {
  readonly string: string;
  readonly boolean: boolean;
}

function fieldOf<Type extends keyof FieldTypes>(fields: Fields, name: string, type: Type): FieldTypes[Type] {
  if (typeof fields[name] === type) return fields[name] as FieldTypes[Type];
  throw new TestError(`the field ${name} must be a ${type}`);
}
