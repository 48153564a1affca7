/** Recognizes the sample code of `init` in a config file. The other templates have none, because they call the user's server. */
import { markAsTemplate } from '../../harness/run/template-warnings.ts';
import { sha256Of } from '../../harness/support/hashes.ts';
import type { Config } from './define-config.ts';

/** Each digest covers a file in cli/templates from `start` on. The tests of `init` fail if one is outdated. */
const templates = [
  {
    part: 'targets',
    start: 'interface Message',
    digest: '0c29848990b065e6',
    warning:
      'This tested only the unedited template from ftest init, and none of your code. To test a replicated server, remove the files that init created, and run ftest init --kind cluster.',
  },
  {
    part: 'workloads',
    start: 'export const myRule',
    digest: 'be83c03e85a25fb1',
    warning:
      "This tested only the unedited template's scenario, which sends GET / and writes nothing. Add your own requests to myRule.",
  },
] as const;

/** Ignores comments, the target's name, and whatever a formatter changes. */
function digestOf(code: string): string {
  const essence = code.replace(/\/\*[\s\S]*?\*\/|\/\/.*|\bname: \S+|[\s'";,()]/g, '');
  return sha256Of(essence).slice(0, 16);
}

export function markUneditedTemplates(config: Config, text: string): void {
  for (const { part, start, digest, warning } of templates) {
    if (!text.includes(start) || digestOf(text.slice(text.indexOf(start))) !== digest) continue;
    for (const each of config[part] ?? []) markAsTemplate(each, warning);
  }
}
