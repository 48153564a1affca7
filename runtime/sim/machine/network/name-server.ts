/** Answers the DNS queries of native programs with the machines of the simulation (RFC 1035). Faults do not affect it. */
import type { Incarnation } from '../incarnation.ts';
import { vector } from '../tls/encoding.ts';
import { type Question, questionIn, recordTypes, responseTo } from './dns-messages.ts';
import { linksOf } from './links.ts';
import { noteUnknownHost } from './unknown-hosts.ts';

/** This is Docker's address, which the configuration of a proxy often names. */
export const nameServer = { address: '127.0.0.11', port: 53 };

/** More would not fit into the 512 bytes that every resolver accepts. */
const answersMax = 24;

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
  return responseTo(query, question, records);
}
