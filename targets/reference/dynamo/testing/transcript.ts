/** Formats the key `x` for transcripts. A version appears as `value@server:number`, followed by its context. */
import { rewrite as rewriteIn } from '../../../shared/machines/testing/transcript.ts';
import type { Dynamo } from '../dynamo.ts';
import type { Messages, ObjectRecord } from '../messages.ts';
import type { Version } from '../versions.ts';
import { Cluster } from './cluster.ts';

/** Runs a transcript's commands and returns it with fresh output. Comments and blank lines are preserved. */
export const rewrite = (transcript: string): string =>
  rewriteIn(transcript, {
    begin: (options) => new Cluster(options),
    timeout: (cluster, id) => cluster.fire(id, 'look'),
    state,
    shown(name, value) {
      if (name === 'versions') return shown(value as readonly Version[]);
      if (name === '"x"') return value === null ? 'nothing' : record(value as ObjectRecord);
      if (name === 'hashes') return hashes(value as Messages['compare']['hashes']);
      if (name === 'objects') return objects(value as Messages['exchange']['objects']);
      // Strip the incarnation from request numbers.
      return name === 'number' ? `${(value as number) % 2 ** 32}` : undefined;
    },
  });

function state({ objects }: Dynamo): string {
  const object = objects.get('x');
  return object === undefined ? 'has nothing' : `has ${record(object)}`;
}

/** Formats the number of hashes, and lists the non-empty subtrees. */
function hashes(all: Messages['compare']['hashes']): string {
  const some = all.filter(([, , hash]) => hash !== 0).map(([range, at]) => `${range}/${at}`);
  return `${all.length}${some.length === 0 ? ', all of nothing' : `, of something at ${some.join(' ')}`}`;
}

const objects = (all: Messages['exchange']['objects']): string =>
  all.map(([key, versions]) => `${JSON.stringify(key)}: ${shown(versions)}`).join(', ') || 'nothing';

const record = ({ versions, hints }: ObjectRecord): string =>
  `${shown(versions)}${hints.length === 0 ? '' : ` for ${hints.join(' ')}`}`;

function shown(versions: readonly Version[]): string {
  const each = versions.map(({ value, dot: [server, event], seen }) => {
    const before = Object.entries(seen).map(([name, last]) => `${name}:${last}`);
    return `${JSON.stringify(value)}@${server}:${event}${before.length === 0 ? '' : `(${before.join(' ')})`}`;
  });
  return each.length === 0 ? 'nothing' : each.join(' ');
}
