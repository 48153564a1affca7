import { writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { expect, test } from 'vitest';
import { temporaryFolder } from '../../../cli/testing/ftest.ts';
import { withKind } from '../../../harness/systems/target-kind.ts';
import { toySpec } from '../../../harness/testing/fixture.ts';
import { changedInputsOf } from '../../../runtime/sim/hosting/run-inputs.ts';
import { loadClusterFile } from '../../config/cluster-target.ts';
import { ProgramInputs } from './program-inputs.ts';

const folder = temporaryFolder();

test.for(['db.ini.in', 'db.proto'])('a change of %s, which only ftest reads, is a change of the program', (name) => {
  const files = {
    'db.ini.in': 'port = {port}',
    'db.proto': 'syntax = "proto3";',
    'db.cluster.yaml':
      'start: node db.js\ntemplates:\n  db.ini: db.ini.in\nproto: db.proto\nclient: resp 7000\nwrite: SET {key} {value}\nread: GET {key}\n',
  };
  for (const [each, text] of Object.entries(files)) writeFileSync(join(folder, each), text);
  const inputs = new ProgramInputs(
    { spec: toySpec(), system: withKind(loadClusterFile(join(folder, 'db.cluster.yaml'))) },
    [],
  ).all;
  expect(changedInputsOf(inputs)).toEqual([]);
  writeFileSync(join(folder, name), 'changed');
  expect(changedInputsOf(inputs).map(({ path }) => basename(path))).toEqual([name]);
});
