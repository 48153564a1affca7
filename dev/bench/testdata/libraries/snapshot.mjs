import { existsSync, readFileSync } from 'node:fs';

export const file = `${process.env.DATA}/set`;
export const readJson = () => (existsSync(file) ? JSON.parse(readFileSync(file, 'utf8')) : []);

/** The ops of a set that is kept in memory and saved as a whole after each change. Reads return the saved copy. */
export async function snapshotSet(read, save) {
  const values = await read();
  async function add({ value }) {
    values.push(value);
    await save(values);
  }
  return { add, read };
}
