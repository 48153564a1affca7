import { open, readFile, rename, writeFile } from 'node:fs/promises';

const file = `${process.env.DATA}/set`;
const read = async () => JSON.parse(await readFile(file, 'utf8').catch(() => '[]'));

/** The ops of a set in a file that is replaced under a lock. `lock` takes a path and resolves to its release function. */
export const lockedSet = (lock) => ({
  read,
  async add({ value }) {
    const release = await lock(file);
    const next = `${file}.${crypto.randomUUID()}`;
    try {
      await writeFile(next, JSON.stringify([...(await read()), value]), { flush: true });
      await rename(next, file);
      const folder = await open(process.env.DATA);
      await folder.sync();
      await folder.close();
    } finally {
      await release();
    }
  },
});
