/** `ftest init --check`: starts the applications of the config file, and prints each obstacle with its edit. */
import { findConfig } from '../../../engine/config/config.ts';
import { type Obstacle, StartCheck } from '../../../engine/runs/start-check.ts';
import { asTyped } from '../../../harness/diagnostics/as-typed.ts';
import { BadInput } from '../../../harness/diagnostics/bad-input.ts';
import { isInformative } from '../../../harness/results/log-tail.ts';
import { maskSecrets } from '../../../harness/secrets/secrets.ts';
import type { ServerDefinition } from '../../../harness/systems/server-definition.ts';
import { displayText, plural } from '../../../history/display.ts';
import { type ExitCode, exitCodes } from '../../exit.ts';
import { withoutWorkflowCommands } from '../../terminal/annotations.ts';
import { indented } from '../../terminal/layout.ts';
import { printProgress } from '../../terminal/output.ts';
import { searchStep } from './app-summary.ts';
import type { Project } from './project/project.ts';
import { remediesFor } from './remedies.ts';

const quoted = { linesMax: 12, lineLengthMax: 400 };

export async function checkApp(project: Project): Promise<ExitCode> {
  const { path, targets } = (await findConfig(undefined))!;
  const applications = targets.filter((target): target is ServerDefinition => 'databases' in target);
  if (applications.length === 0)
    throw BadInput.conflict(
      `--check starts targets that have the field databases, but ${path} has none: run ftest TARGET instead`,
    );
  let code: ExitCode = exitCodes.valid;
  for (const target of applications) {
    printProgress(`starting ${target.name}`);
    const { obstacles, status } = await new StartCheck(target, printProgress).run();
    const parts =
      obstacles.length === 0
        ? [
            `${target.name} starts, and answers GET / with status ${status}.`,
            searchStep(target.name, project, Object.keys(target.databases ?? {}).length > 0),
          ]
        : [
            `The trial start of ${target.name} found ${plural(obstacles.length, 'obstacle')}.`,
            ...obstacles.map((obstacle, i) => `${i + 1}. ${describeObstacle(obstacle, project)}`),
            `The target is in ${path}. After your edits, try again:\n  ${asTyped('ftest init --check')}`,
          ];
    process.stdout.write(`${withoutWorkflowCommands(parts.join('\n\n'))}\n`);
    if (obstacles.length > 0) code = exitCodes.invalid;
  }
  return code;
}

function describeObstacle(obstacle: Obstacle, project: Project): string {
  const [heading, ...details] = maskSecrets(obstacle.message)
    .split('\n')
    .filter(isInformative)
    .map((line) => displayText(line.slice(0, quoted.lineLengthMax)));
  const lines = [
    ...details.slice(-quoted.linesMax).map((line) => `| ${line}`),
    ...remediesFor(obstacle, project).map((remedy) => `→ ${displayText(remedy)}`),
  ];
  return `${heading}\n${indented(lines.join('\n'))}`;
}
