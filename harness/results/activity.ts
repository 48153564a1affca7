/** The counts by which the test of an application is measured, in place of ops. */

import { displayList, plural } from '../../history/display.ts';
import { specOptions } from '../options/spec-options.ts';
import type { TestSpec } from '../spec/spec.ts';

/** The work of an application in one or more runs, outside `prepare`. */
export interface Activity {
  /** The HTTP requests and calls of `sql` that ftest saw a scenario make, or otherwise the clients' ops. */
  readonly requests: number;
  /**
   * The SQL statements and Redis commands that ftest saw the application send. It sees them only with a scenario, in
   * the runtimes `sim` and `process`, and without TLS.
   */
  readonly statements: number;
  /** The injected faults. */
  readonly faults: number;
}

/** The counts that a history does not show. @internal */
export type ScenarioCounts = Pick<Activity, 'requests' | 'statements'>;

/** @internal */
export const noActivity: Activity = { requests: 0, statements: 0, faults: 0 };

/** Whether a test has a scenario or an audit. @internal */
export const testsApplication = (spec: TestSpec): boolean =>
  spec.isScenario === true || specOptions(spec).audit !== undefined;

/** @internal */
export function addActivity(a: Activity | undefined, b: Activity | undefined): Activity | undefined {
  if (a === undefined || b === undefined) return a ?? b;
  return { requests: a.requests + b.requests, statements: a.statements + b.statements, faults: a.faults + b.faults };
}

/** Leaves out requests and statements if ftest saw none, because they may have taken a way that it cannot see. @internal */
export const describeActivity = ({ requests, statements, faults }: Activity): string =>
  displayList([
    ...(requests === 0 ? [] : [plural(requests, 'request')]),
    ...(statements === 0 ? [] : [plural(statements, 'statement')]),
    faults === 0 ? 'no faults' : plural(faults, 'fault'),
  ]);
