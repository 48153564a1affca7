/** Sets, each stored as a znode with one child per element. */
import { beforeRead, clientFactory, nameOf, pathOf } from './client.ts';
import { ignoreMissing, isRefused } from './session.ts';

export const openSet = clientFactory(async ({ f, key, value }, context) => {
  const { session } = context;
  const path = pathOf('set', key);
  if (f === 'read') {
    await beforeRead(path, context);
    const names = (await session.children(path).catch(ignoreMissing)) ?? [];
    return { type: 'ok', value: names.map((name) => JSON.parse(decodeURIComponent(name))) };
  }
  const add = () => isRefused('nodeExists', session.create(`${path}/${nameOf(value)}`));
  if (await isRefused('noNode', add())) {
    await isRefused('nodeExists', session.create(path));
    await add();
  }
  return { type: 'ok' };
});
