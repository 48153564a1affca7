/** Registers, each stored as JSON in one znode. A cas reads the znode and sets it if its version is unchanged. */

import { preconditionFailed } from '../ops.ts';
import { beforeRead, clientFactory, type OpContext, pathOf } from './client.ts';
import { ignoreMissing, isRefused, type Znode } from './session.ts';

async function find(path: string, context: OpContext): Promise<Znode | undefined> {
  await beforeRead(path, context);
  return context.session.get(path).catch(ignoreMissing);
}

async function write(path: string, data: string, { session }: OpContext): Promise<void> {
  if (!(await isRefused('noNode', session.set(path, data)))) return;
  if (!(await isRefused('nodeExists', session.create(path, { data })))) return;
  // Another client has just created the znode, and it is never deleted.
  await session.set(path, data);
}

/** Compares and sets. A missing znode matches no value, not even null. */
async function cas(path: string, [from, to]: readonly string[], context: OpContext): Promise<boolean> {
  const found = await find(path, context);
  if (found === undefined || found.data !== from) return false;
  return !(await isRefused('badVersion', context.session.set(path, to as string, found.version)));
}

export const openRegister = clientFactory(async ({ f, key, value }, context) => {
  const path = pathOf('register', key);
  if (f === 'write') {
    await write(path, JSON.stringify(value), context);
    return { type: 'ok' };
  }
  if (f === 'cas') {
    const texts = (value as readonly unknown[]).map((each) => JSON.stringify(each));
    const isDone = await cas(path, texts, context);
    return isDone ? { type: 'ok' } : preconditionFailed;
  }
  const found = await find(path, context);
  return { type: 'ok', value: found === undefined ? null : JSON.parse(found.data) };
});
