import { type AnySystem, type ContainerSystem, isThirdParty, nodesOf } from '../../harness/container-system.ts';
import { completeCluster } from '../../harness/define-cluster.ts';
import { checkSystem, runtimesFor } from '../../harness/define-target.ts';
import { type ExternalCluster, isExternalCluster } from '../../harness/external-cluster.ts';
import { unrecorded } from '../../harness/memory-journal.ts';
import { type Nemesis, resolveTest, type Workload } from '../../harness/resolved-test.ts';
import { type RunOutcome, runTest } from '../../harness/run.ts';
import { defaultSpec, SpecError, type TestSpec } from '../../harness/spec.ts';
import type { Body } from '../../protocol/message.ts';
import type { Description } from '../../protocol/node.ts';
import type { NodeSystem } from '../../protocol/system.ts';
import { withHeadline } from '../../reports/headline.ts';
import { createRegistry, fullTargetName } from '../registry.ts';
import { freshSeed } from './fresh-seed.ts';

/** What to run; what is left out has the defaults of the command line, the seed a fresh one. */
export interface RunSpec<State, Config, B extends Body, D extends Description>
  extends Partial<Omit<TestSpec, 'target' | 'config' | 'workload' | 'nemesis'>> {
  /** The name of a workload, or one of defineWorkload. */
  readonly workload?: string | Workload;
  /** Names of nemeses, and those of defineNemesis. */
  readonly nemesis?: readonly (string | Nemesis)[];
  /**
   * The name of a target, or a target of one's own: a state machine, which runs in the simulator, or a system in containers
   * or processes (see defineTarget), for which the runtime is docker, or namespace where its plan has no image, or a
   * cluster that runs already (see defineCluster).
   */
  readonly target: string | NodeSystem<State, Config, B, D> | ContainerSystem | ExternalCluster;
}

export interface TestedRun extends RunOutcome {
  /** The whole test, with what was left to the defaults and the seed. */
  readonly spec: TestSpec;
}

/**
 * Runs a test and keeps everything in memory. An abort of the signal ends it early, with a heal and the verdict on what
 * there is. Throws a SpecError for a name or a number that cannot be used.
 */
export async function run<State, Config, B extends Body, D extends Description>(
  { target, workload: asked, nemesis: nemeses = [], ...given }: RunSpec<State, Config, B, D>,
  signal?: AbortSignal,
): Promise<TestedRun> {
  // A system's own types for state, configuration, and messages are nobody else's business.
  const own = typeof target === 'string' ? undefined : (target as AnySystem);
  const name = typeof target === 'string' ? fullTargetName(target) : target.name;
  const registry = createRegistry({
    own: {
      targets: own === undefined ? [] : [own],
      workloads: [asked].filter((each) => typeof each === 'object'),
      nemeses: nemeses.filter((each) => typeof each === 'object'),
    },
  });
  const system = registry.targets.get(name);
  const runtimes = system !== undefined && isThirdParty(system) ? runtimesFor(system) : [];
  const workload = nameOf(asked) ?? system?.defaultWorkload ?? '';
  const nodes = given.nodes ?? (system === undefined ? undefined : nodesOf(system));
  const usual = defaultSpec(name, workload, given.seed ?? freshSeed(1), nodes);
  const spec: TestSpec = {
    ...usual,
    ...(runtimes[0] === undefined ? {} : { runtime: runtimes[0] }),
    ...given,
    workload,
    nemesis: nemeses.map((each) => nameOf(each) as string),
  };
  if (own !== undefined) checkOwn(own, spec);
  const test = resolveTest(spec, registry);
  const runtime = await registry.runtimes.get(spec.runtime)?.();
  if (runtime === undefined) throw new Error(`the registry has no runtime ${spec.runtime}`);
  const { results, history } = await runTest(test, runtime, unrecorded, signal);
  return { results: withHeadline(results, history), history, spec: test.spec };
}

const nameOf = (part: string | { readonly name: string } | undefined): string | undefined =>
  typeof part === 'object' ? part.name : part;

function checkOwn(own: AnySystem, { runtime }: TestSpec): void {
  if (isExternalCluster(own)) {
    completeCluster(own);
  } else if (isThirdParty(own)) {
    checkSystem(own);
  } else if (runtime !== 'sim') {
    throw new SpecError(`${own.name} is a target of your own, which runs in the runtime sim only, not in ${runtime}`);
  }
}
