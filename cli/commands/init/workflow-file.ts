/** Places a generated workflow at the top of the repository, because GitHub reads no other. */
import { existsSync } from 'node:fs';
import { posix, sep } from 'node:path';
import { isMap, isScalar, isSeq, parseDocument, type YAMLMap } from 'yaml';
import { depthInRepository } from '../../../harness/support/repository.ts';
import { write } from './project-folder.ts';

/** The inputs of actions that are relative to the top of the repository, whatever the job's working directory is. */
const pathInputs = ['path', 'go-version-file'];

export class WorkflowFile {
  /** Relative to the current folder. */
  readonly path: string;
  /** The current folder, relative to the top of the repository. Empty at the top, and outside a repository. */
  readonly #subfolder: string;

  constructor() {
    const depth = depthInRepository('.') ?? 0;
    this.#subfolder = depth === 0 ? '' : process.cwd().split(sep).slice(-depth).join('/');
    const folder = `${'../'.repeat(depth)}.github/workflows`;
    // Another project of the repository may already have a workflow.
    const isTaken = depth > 0 && existsSync(`${folder}/ftest.yml`);
    this.path = `${folder}/ftest${isTaken ? `-${this.#subfolder.replace(/[^\w.]+/g, '-')}` : ''}.yml`;
  }

  /** @param workflow A workflow for a project at the top of its repository. */
  write(workflow: string): void {
    write(this.path, this.#subfolder === '' ? workflow : movedTo(this.#subfolder, workflow));
  }
}

function movedTo(subfolder: string, workflow: string): string {
  const document = parseDocument(workflow);
  document.set('name', `ftest ${subfolder}`);
  const job = document.getIn(['jobs', 'ftest']) as YAMLMap;
  job.items.splice(1, 0, document.createPair('defaults', { run: { 'working-directory': subfolder } }));
  const steps = job.get('steps');
  for (const step of isSeq(steps) ? steps.items : []) {
    if (isMap(step)) moveInputs(step, subfolder);
  }
  return document.toString({ lineWidth: 0, singleQuote: true });
}

function moveInputs(step: YAMLMap, subfolder: string): void {
  const inputs = step.get('with');
  if (!isMap(inputs)) return;
  if (String(step.get('uses')).includes('/ftest@')) inputs.set('working-directory', subfolder);
  for (const name of pathInputs) {
    const input = inputs.get(name, true);
    if (isScalar(input)) input.value = posix.join(subfolder, String(input.value));
  }
}
