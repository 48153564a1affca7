/** Learns from the commands of a run which keys belong to queue libraries. */

import type { RedisRequest } from '../../../harness/recording/decoded-request.ts';
import type { Installation, QueueUse } from './installation.ts';
import { isBlockingRead, type RedisCommand, redisCommandOf } from './redis-command.ts';
import { isAmbiguousBookkeeping, type RedisQueue, redisQueues } from './redis-queues.ts';

const descriptorOf = ({ library }: Installation): RedisQueue => redisQueues.find((each) => each.library === library)!;

export function keyPatternsOf(installation: Installation, nodes: readonly string[]): readonly string[] {
  const { prefix, queue } = installation;
  const { places, placesOfQueue = (key) => [key], placeOfHost } = descriptorOf(installation);
  const ofQueue = queue === undefined ? [] : placesOfQueue(queue);
  return [...places, ...ofQueue, ...(placeOfHost ? nodes.map(placeOfHost) : [])].map((place) => prefix + place);
}

/** Leaves out the keys that lack the prefix. */
const withoutPrefix = (command: RedisCommand, prefix: string): RedisCommand => ({
  ...command,
  keys: command.keys.flatMap((key) => (key.startsWith(prefix) ? key.slice(prefix.length) : [])),
});

function owns(installation: Installation, command: RedisCommand): boolean {
  const { keys, recognizes } = descriptorOf(installation);
  const own = withoutPrefix(command, installation.prefix);
  const ownCount = own.keys.filter((key) => key === installation.queue || keys.test(key)).length;
  return ownCount === command.keys.length || (own.keys.length > 0 && recognizes?.(own) === true);
}

export class RedisRecognizer {
  readonly installations: Installation[];

  constructor(known: readonly Installation[]) {
    this.installations = [...known];
  }

  useOf(request: RedisRequest): QueueUse | undefined {
    const command = redisCommandOf(request);
    if (command.keys.length === 0) return undefined;
    const owner = this.#identify(command) ?? this.installations.find((each) => owns(each, command));
    if (owner !== undefined)
      return { library: owner.library, task: descriptorOf(owner).taskOf(withoutPrefix(command, owner.prefix), owner) };
    const forms = [command, ...this.installations.map(({ prefix }) => withoutPrefix(command, prefix))];
    return isBlockingRead(command) || forms.some(isAmbiguousBookkeeping) ? { library: 'Redis' } : undefined;
  }

  #identify(command: RedisCommand): Installation | undefined {
    for (const { library, identify } of redisQueues) {
      const { prefix, queue } = identify(command) ?? {};
      if (prefix === undefined) continue;
      const installation = { library, store: 'redis', prefix, queue } as const;
      const isKnown = this.installations.some(
        (each) => each.library === library && each.prefix === prefix && each.queue === queue,
      );
      if (!isKnown) this.installations.push(installation);
      return installation;
    }
    return undefined;
  }
}
