/** Targets and searches for the tests of harvests. */

import { fileURLToPath } from 'node:url';
import { defineTarget, races } from '../../../index.ts';
import { folderWith } from '../../../targets/real/databases/testing/target.ts';

export const fixture = (name) => fileURLToPath(new URL(`harvest/${name}`, import.meta.url));

/** A Python with the packages in requirements.txt. */
export const python = process.env.FTEST_PYTHON;

export const postgres = { db: { kind: 'postgres', schema: fixture('schema.sql') } };

export const nodeServer = ['node', fixture('node/server.mjs')];
export const nodeSuite = `node --test ${fixture('node/suite.mjs')}`;

export const targetOf = (command, databases = postgres, environment = {}) =>
  defineTarget({
    name: 'harvested',
    roles: { app: { nodes: 1 } },
    databases,
    clientPorts: [3000],
    plan: ({ urls }) => ({
      command,
      environment: {
        PORT: '3000',
        DATABASE_URL: urls.db,
        ...(urls.cache && { REDIS_URL: urls.cache }),
        ...environment,
      },
    }),
  });

/** Each store gives the command another text, so no earlier harvest is reused. */
export async function search(target, command, options) {
  const store = folderWith({});
  const harvest = `${command} # ${store}`;
  return { ...(await races({ target, harvest, seed: 1, store, report: false, ...options })), harvest, store };
}

export const onlyRecording = { forMs: 1 };
export const subjectsOf = ({ gaps }, wanted) => gaps.flatMap(({ code, subjects }) => (code === wanted ? subjects : []));
