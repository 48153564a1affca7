/** Answers the DNS queries of native programs with the machines of the simulation (RFC 1035). Faults do not affect it. */
import type { Incarnation } from '../incarnation.ts';
import { uint, vector } from '../tls/encoding.ts';
import { linksOf } from './links.ts';
import { noteUnknownHost } from './unknown-hosts.ts';

/** This is Docker's address, which the configuration of a proxy often names. */
export const nameServer = { address: '127.0.0.11', port: 53 };

const headerBytes = 12;
const recordTypes = { address: 1, pointer: 12 };
const internetClass = 1;
const lifetimeS = 600;
const responseFlags = { found: 0x8180, noSuchName: 0x8183 };
/** Refers to the name in the question. */
const questionName = 0xc000 + headerBytes;
/** More would not fit into the 512 bytes that every resolver accepts. */
const answersMax = 24;

interface Question {
  readonly name: string;
  readonly type: number;
  readonly bytes: Buffer;
}

function questionIn(query: Buffer): Question | undefined {
  const labels: string[] = [];
  let at = headerBytes;
  for (; query[at]; at += query[at]! + 1) labels.push(query.toString('latin1', at + 1, at + 1 + query[at]!));
  const end = at + 5;
  if (end > query.length) return undefined;
  return {
    name: labels.join('.').toLowerCase(),
    type: query.readUInt16BE(at + 1),
    bytes: query.subarray(headerBytes, end),
  };
}

const encodeName = (name: string): Buffer =>
  Buffer.concat([...name.split('.'), ''].map((label) => vector(1, Buffer.from(label))));

/** Returns the data of each record, or undefined if the name does not exist. */
function recordsFor(asker: Incarnation, { name, type }: Question): readonly Buffer[] | undefined {
  const reversed = /^([\d.]+)\.in-addr\.arpa$/.exec(name)?.[1];
  const links = asker.world.stateOf(linksOf);
  const machines = links.allNamed(reversed?.split('.').reverse().join('.') ?? name);
  if (machines.length === 0) return undefined;
  if (reversed !== undefined) return type === recordTypes.pointer ? machines.map(({ id }) => encodeName(id)) : [];
  if (type !== recordTypes.address) return [];
  const addresses = links.addressesOf(name, asker.machine);
  // Docker changes the order of replicas, which spreads the clients.
  const first = addresses.length > 1 ? asker.timing.below(addresses.length) : 0;
  const rotated = [...addresses.slice(first), ...addresses.slice(0, first)].slice(0, answersMax);
  return rotated.map((address) => Buffer.from(address.split('.').map(Number)));
}

/** Returns undefined if the query is malformed. */
export function answerQuery(asker: Incarnation, query: Buffer): Buffer | undefined {
  const question = questionIn(query);
  if (question === undefined) return undefined;
  const records = recordsFor(asker, question);
  if (records === undefined) noteUnknownHost(asker, question.name);
  const words = (...values: readonly number[]): Buffer => Buffer.concat(values.map((value) => uint(2, value)));
  const flags = records === undefined ? responseFlags.noSuchName : responseFlags.found;
  return Buffer.concat([
    words(query.readUInt16BE(0), flags, 1, records?.length ?? 0, 0, 0),
    question.bytes,
    ...(records ?? []).flatMap((data) => [
      words(questionName, question.type, internetClass),
      uint(4, lifetimeS),
      vector(2, data),
    ]),
  ]);
}
