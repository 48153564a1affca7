/** Reads the events that adapters append to their files, in the format of docs/reference/harvest.md. */

import { closeSync, fstatSync, openSync, readdirSync, readSync } from 'node:fs';
import { join } from 'node:path';
import { SpecError } from '../../../harness/diagnostics/bad-input.ts';
import { orUndefined } from '../../../harness/support/or-undefined.ts';
import { truncate } from '../../../history/display.ts';
import { type DatabaseCopy, type Omission, omissions, type RequestContext } from '../../model/harvest/harvest.ts';
import type { SuiteApplication } from '../../model/harvest/suite-server.ts';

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
  /** The test's clock, which it may have frozen or moved. */
  readonly timeMs?: number | null;
}

/** A request's use of one SQLite database. */
export interface SqliteUse {
  /** They include their values. */
  readonly statements: readonly string[];
  /** The rows before its first write. */
  readonly data?: DatabaseCopy | Omission;
}

export interface EndEvent {
  readonly event: 'end';
  readonly id: number;
  readonly status: number;
  readonly route?: string | null;
  /** The request's body in Base64. */
  readonly body?: string;
  /** Further fields of the request's context. */
  readonly context?: RequestContext;
  readonly sqlite?: readonly SqliteUse[];
}

/** The environment of the process during its next requests. */
export interface VariablesEvent {
  readonly event: 'variables';
  readonly values: Readonly<Record<string, string>>;
}

interface SqliteEvent {
  readonly event: 'sqlite';
  /** The line that opens SQLite, or loads its driver. */
  readonly place: string;
}

/** Says why the suite's requests may be of no use, and what to change. */
interface AdviceEvent {
  readonly event: 'advice';
  readonly text: string;
}

/** The object that handles the next requests of the process. */
interface ApplicationEvent {
  readonly event: 'application';
  readonly application: SuiteApplication;
}

/** The statements that create the tables of the process's SQLite database in the target's SQL database. */
interface SchemaEvent {
  readonly event: 'schema';
  readonly sql: string;
}

export type AdapterEvent =
  | BeginEvent
  | EndEvent
  | VariablesEvent
  | SqliteEvent
  | AdviceEvent
  | ApplicationEvent
  | SchemaEvent;

const isText = (value: unknown): boolean => typeof value === 'string';
const isListOf = <Item>(value: readonly Item[], isItem: (item: Item) => boolean): boolean =>
  Array.isArray(value) && value.every(isItem);

const isRecordOf = (value: unknown, isItem: (item: unknown) => boolean): boolean =>
  typeof value === 'object' && value !== null && Object.values(value).every(isItem);

const isCopy = (copy: DatabaseCopy): boolean =>
  isRecordOf(copy?.sequences, (id) => /^\d+$/.test(String(id))) &&
  isListOf(
    copy.tables,
    (table) =>
      isText(table?.name) &&
      isListOf(table.columns, isText) &&
      isListOf(table.rows, (row) => isListOf(row, (cell) => isText(cell ?? '')) && row.length === table.columns.length),
  );

const isSqliteUse = (use: SqliteUse): boolean =>
  isListOf(use?.statements, isText) &&
  (use.data === undefined || (typeof use.data === 'string' ? Object.hasOwn(omissions, use.data) : isCopy(use.data)));

function isEvent(value: AdapterEvent): boolean {
  switch (value.event) {
    case 'begin':
      return (
        Number.isInteger(value.id) &&
        Number.isFinite(value.timeMs ?? 0) &&
        [value.method, value.path, value.test ?? ''].every(isText) &&
        isListOf(value.mocks ?? [], isText) &&
        isListOf(value.headers, (header) => isListOf(header, isText))
      );
    case 'end':
      return (
        [value.id, value.status].every(Number.isInteger) &&
        [value.route ?? '', value.body ?? ''].every(isText) &&
        isListOf(value.sqlite ?? [], isSqliteUse)
      );
    case 'variables':
      return isRecordOf(value.values, isText);
    case 'sqlite':
      return isText(value.place);
    case 'application':
      return [value.application?.name, value.application?.program].every(isText);
    case 'schema':
      return isText(value.sql);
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
