/** Reads the events that adapters append to their files, in the format of docs/reference/harvest.md. */

import { closeSync, fstatSync, openSync, readdirSync, readSync } from 'node:fs';
import { join } from 'node:path';
import type { RequestContext } from '../../../harness/harvest/harvest.ts';
import { SpecError } from '../../../harness/spec/spec.ts';
import { orUndefined } from '../../../harness/support/or-undefined.ts';
import { truncate } from '../../../history/display.ts';

const formatVersion = 1;

export interface BeginEvent {
  readonly event: 'begin';
  readonly id: number;
  readonly test?: string | null;
  readonly method: string;
  readonly path: string;
  readonly headers: readonly (readonly [string, string])[];
  readonly context?: RequestContext;
  readonly mocks?: readonly string[];
}

export interface EndEvent {
  readonly event: 'end';
  readonly id: number;
  readonly status: number;
  readonly route?: string | null;
  /** The request's body in Base64. */
  readonly body?: string;
}

/** Says why the suite's requests may be of no use, and what to change. */
interface AdviceEvent {
  readonly event: 'advice';
  readonly text: string;
}

export type AdapterEvent = BeginEvent | EndEvent | AdviceEvent;

const isText = (value: unknown): boolean => typeof value === 'string';
const isListOf = (value: unknown, isItem: (item: unknown) => boolean): boolean =>
  Array.isArray(value) && value.every(isItem);

function isEvent(value: AdapterEvent): boolean {
  switch (value.event) {
    case 'begin':
      return (
        Number.isInteger(value.id) &&
        [value.method, value.path, value.test ?? ''].every(isText) &&
        isListOf(value.mocks ?? [], isText) &&
        isListOf(value.headers, (header) => isListOf(header, isText))
      );
    case 'end':
      return [value.id, value.status].every(Number.isInteger) && [value.route ?? '', value.body ?? ''].every(isText);
    default:
      return value.event === 'advice' && isText(value.text);
  }
}

function parseEvent(line: string): AdapterEvent {
  const value = orUndefined(() => JSON.parse(line));
  if (value?.version > formatVersion)
    throw SpecError.unsupported(`an adapter writes version ${value.version} of the format, which needs a newer ftest`);
  if (value?.version === formatVersion && isEvent(value)) return value;
  const name = truncate(String(value?.event ?? 'without a name'), 40);
  throw SpecError.invalidValue(`an adapter has written an invalid event ${name}: see docs/reference/harvest.md`);
}

export class AdapterLogs {
  readonly #folder: string;
  /** The length of the complete lines that have been read from each file. */
  readonly #offsets = new Map<string, number>();

  constructor(folder: string) {
    this.#folder = folder;
  }

  /** Returns the events since the last call. It is synchronous, so that no statement can pass meanwhile. */
  *read(): Iterable<readonly [processId: number, AdapterEvent]> {
    for (const name of readdirSync(this.#folder).filter((each) => /^\d+\.jsonl$/.test(each))) {
      for (const line of this.#newLinesOf(name)) yield [Number.parseInt(name, 10), parseEvent(line)];
    }
  }

  #newLinesOf(name: string): readonly string[] {
    const offset = this.#offsets.get(name) ?? 0;
    const file = openSync(join(this.#folder, name), 'r');
    try {
      const buffer = Buffer.allocUnsafe(fstatSync(file).size - offset);
      const bytes = buffer.subarray(0, readSync(file, buffer, 0, buffer.length, offset));
      const length = bytes.lastIndexOf('\n') + 1;
      this.#offsets.set(name, offset + length);
      return bytes.toString('utf8', 0, length).split('\n').filter(Boolean);
    } finally {
      closeSync(file);
    }
  }
}
