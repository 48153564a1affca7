/** Formats the outcome of a command in the protocol and the style of a design. */

import type { Design } from '../design.ts';
import type { Answer } from './router.ts';
import type { Command } from './state-machine.ts';

export interface HttpReply {
  readonly status: number;
  readonly body: string;
  /** The host and port of a redirect. */
  readonly redirect?: string | undefined;
}

export class ReplyFormatter {
  readonly #design: Design;
  readonly #id: string;
  readonly #clientPort: number;
  #requests = 0;

  constructor(design: Design, id: string, clientPort: number) {
    this.#design = design;
    this.#id = id;
    this.#clientPort = clientPort;
  }

  httpText(answer: Answer): HttpReply {
    const { outcome } = answer;
    const via = this.#via(answer);
    switch (outcome.kind) {
      case 'value':
        return { status: via ? 203 : 200, body: via ? `${outcome.value}\n` : outcome.value };
      case 'ok':
        return via ? { status: 201, body: `stored by ${via}\n` } : { status: 200, body: `OK${this.#serial()}\n` };
      case 'missing': {
        const { missing } = this.#design.replies;
        if (missing === 'null') return { status: 204, body: '' };
        return { status: 404, body: missing === 'empty' ? '' : `${this.#message(answer)}\n` };
      }
      default:
        return this.#httpError(answer, `${this.#message(answer)}\n`);
    }
  }

  httpJson(answer: Answer, { key }: Command): HttpReply {
    const { outcome } = answer;
    const { namesNode, hasVaryingFields, missing } = this.#design.replies;
    const via = this.#via(answer);
    const json = (fields: object): string =>
      JSON.stringify({
        ...fields,
        ...(namesNode && { node: this.#id }),
        ...(via && { leader: via }),
        ...(hasVaryingFields && { request: ++this.#requests, time: new Date().toISOString() }),
      });
    const subject = key === '' ? {} : { key };
    switch (outcome.kind) {
      case 'value':
        return { status: 200, body: json({ ...subject, value: outcome.value }) };
      case 'ok':
        return { status: via ? 201 : 200, body: json({ ok: true }) };
      case 'missing':
        if (missing === 'message') return { status: 404, body: json({ error: this.#message(answer) }) };
        return { status: 200, body: json(missing === 'null' ? { ...subject, value: null } : {}) };
      default:
        return this.#httpError(answer, json({ ok: false, error: this.#message(answer) }));
    }
  }

  resp(answer: Answer, { op }: Command): string {
    const { outcome } = answer;
    const via = this.#via(answer);
    switch (outcome.kind) {
      case 'value':
        return via ? `+${outcome.value}` : `$${outcome.value.length}\r\n${outcome.value}`;
      case 'ok':
        if (op !== 'write') return ':1';
        return via ? `+OK via ${via}` : '+OK';
      case 'mismatch':
        return ':0';
      case 'missing':
        return this.#design.replies.missing === 'message' ? `-ERR ${this.#message(answer)}` : '$-1';
      default: {
        const redirect = this.#redirect(answer);
        return redirect ? `-MOVED 0 ${redirect}` : `-ERR ${this.#message(answer)}`;
      }
    }
  }

  line(answer: Answer): string {
    const { outcome } = answer;
    const via = this.#via(answer);
    const suffix = via ? ` via ${via}` : '';
    switch (outcome.kind) {
      case 'value':
        return `VALUE ${outcome.value}${suffix}`;
      case 'ok':
        return `OK${this.#serial()}${suffix}`;
      case 'missing':
        if (this.#design.replies.missing === 'message') return `ERR ${this.#message(answer)}`;
        return this.#design.replies.missing === 'null' ? `NIL${suffix}` : 'END';
      default: {
        const redirect = this.#redirect(answer);
        return redirect ? `MOVED ${redirect}` : `ERR ${this.#message(answer)}`;
      }
    }
  }

  #httpError(answer: Answer, body: string): HttpReply {
    const redirect = this.#redirect(answer);
    if (redirect) return { status: 307, body, redirect };
    return { status: answer.outcome.kind === 'mismatch' ? 409 : this.#design.replies.errorStatus, body };
  }

  #message({ outcome, leader }: Answer): string {
    const place = this.#design.replies.namesNode ? ` on ${this.#id}` : '';
    if (outcome.kind === 'missing') return `${this.#design.data === 'queue' ? 'no element' : 'no such key'}${place}`;
    if (outcome.kind === 'not-leader') return `not the leader${leader ? `, try ${leader.id}` : ''}`;
    return `${outcome.kind}${place}`;
  }

  /** Returns the leader's name if this node is a follower whose replies differ from the leader's. */
  #via({ leader }: Answer): string | undefined {
    return this.#design.replies.followersDiffer ? leader?.id : undefined;
  }

  #redirect({ outcome, leader }: Answer): string | undefined {
    if (outcome.kind !== 'not-leader' || this.#design.followers !== 'redirect' || !leader) return undefined;
    return `${leader.address.host}:${this.#clientPort}`;
  }

  #serial(): string {
    return this.#design.replies.hasVaryingFields ? ` ${++this.#requests}` : '';
  }
}
