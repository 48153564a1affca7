/** A node that runs the probe that a request names, on new connections. */
import { createServer } from 'node:http';
import { json } from 'node:stream/consumers';
import { Redis } from 'ioredis';
import pg from 'pg';
import * as probes from './probes.js';

const { DATABASE_URL, REDIS_URL, PORT } = process.env;

const byName = new Map(Object.entries(probes));

const ignore = () => {};

async function answer(name, argument) {
  const closers = [];
  const connect = async () => {
    const client = new pg.Client(DATABASE_URL).on('error', ignore);
    closers.push(() => client.end().catch(ignore));
    await client.connect();
    return client;
  };
  const open = () => {
    const redis = new Redis(REDIS_URL, { retryStrategy: null, enableReadyCheck: false }).on('error', ignore);
    closers.push(() => redis.disconnect());
    return redis;
  };
  try {
    return { result: await byName.get(name)({ connect, open }, argument) };
  } catch (error) {
    return { error: error.stack };
  } finally {
    for (const close of closers) close();
  }
}

createServer(async (request, response) => {
  response.end(JSON.stringify(await json(request).then((call) => answer(...call), String)));
}).listen(PORT);
