// One file of a suite that runs in two processes. Each has its own user and database, which it first resets.
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import express from 'express';
import request from 'supertest';

const name = `worker${process.pid}`;
process.env.DATABASE_URL = `postgres://${name}@127.0.0.1/${name}`;
const { app, db } = await import('./app.mjs');

/** Waits until both processes have a request in progress. */
async function meet(folder) {
  writeFileSync(`${folder}/${name}`, '');
  while (readdirSync(folder).length < 2) await sleep(10);
}

/** Sends a request that overlaps that of the other process. */
export function testInParallel(folder, id, method, path) {
  test(method, async (context) => {
    context.after(() => db.end());
    await db.query('DROP OWNED BY CURRENT_USER');
    await db.query(readFileSync(new URL('../schema.sql', import.meta.url), 'utf8'));
    await db.query(`BEGIN; INSERT INTO counters VALUES (${id}, 100, 'ann')`);
    const overlapping = express().use((_, __, next) => meet(folder).then(next), app);
    await request(overlapping)[method](path).send({ amount: 5 });
  });
}
