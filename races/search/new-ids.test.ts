import { expect, test } from 'vitest';
import { namesNewRow } from './new-ids.ts';

const idColumns = {
  'projects.id': { table: 'projects', isPrimaryKey: true },
  'issues.id': { table: 'issues', isPrimaryKey: true },
  'issues.project_id': { table: 'projects', isPrimaryKey: false },
};

const sent = (path, body, change) => ({
  request: { path, headers: [], body: JSON.stringify(body) },
  changes: [change],
  sequences: { db1: { [`public.${change.table}_id_seq`]: String((change.after?.id ?? 0) - 1) } },
});

const issue = { id: 7, project_id: 1 };
const addProject = (body = {}) => sent('/projects', body, { table: 'projects', after: { id: 1 } });
const addIssue = (path, body = {}) => sent(path, body, { table: 'issues', after: issue });
const addNote = sent('/notes', { project_id: 1 }, { table: 'notes', after: { id: 3, project_id: 1 } });
const removeIssue = sent('/issues/7.json', {}, { table: 'issues', before: issue });

test.each([
  ['a foreign key in the body', true, [addProject(), addIssue('/issues', { issue: { project_id: 1 } })]],
  ['an id after its table in the path', true, [addProject(), addIssue('/projects/1/issues')]],
  ['the row of a dependent request', true, [addProject(), addIssue('/projects/1/issues'), removeIssue]],
  ['an undeclared foreign key', true, [addProject(), addNote]],
  ['an equal number with another name', false, [addProject(), addIssue('/users/1/issues', { priority: 1 })]],
  ['the row of a request that may work alone', false, [addProject(), addIssue('/issues'), removeIssue]],
  [
    'an id that the client chose',
    false,
    [{ ...addProject({ number: 1 }), sequences: {} }, addIssue('/projects/1/issues')],
  ],
])('%s makes the last request depend on the first: %s', (_, isDependent, list) => {
  const requests = list.map((request, index) => ({ ...request, index }));
  expect(namesNewRow(requests[0], requests.at(-1), { requests, rules: { idColumns } })).toBe(isDependent);
});
