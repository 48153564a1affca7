/**
 * The public API of ftest: run tests, check histories, and define custom targets.
 *
 *     import { check, readHistory, run } from 'ftest'
 *
 *     const { results } = await run({ target: 'raft', nemesis: ['partition'], seed: 7 })
 *     const verdict = check(await readHistory('history.edn'), { workload: 'cas-register' })
 */

export type { Validity, Verdict } from './checkers/checker.ts';
export type { KeyFailure, LinearizableVerdict, Linearization } from './checkers/linearizable/evidence.ts';
export { defineModel, illegal, type ModelDefinition, type ObservedCall } from './checkers/models/define-model.ts';
export { createModel } from './checkers/models/index.ts';
export { unknownValue } from './checkers/models/initial-values.ts';
export { type Model, ModelMismatch, type ModelOptions } from './checkers/models/model.ts';
export type { ReplicaDigest } from './checkers/properties/convergence.ts';
export type { SequentialVerdict } from './checkers/sequential/sequential.ts';
export type { SessionGuarantee } from './checkers/session/guarantees.ts';
export type { SessionVerdict } from './checkers/session/session.ts';
export type { TransactionalVerdict } from './checkers/transactional/evidence.ts';
export type {
  CheckClassicOptions,
  CheckHistoryOptions,
  CheckOptions,
  CheckTransactionsOptions,
} from './engine/check/check.ts';
export { check } from './engine/check/check.ts';
export { type CheckedHistories, type CheckFilesOptions, checkFiles } from './engine/check/check-files.ts';
export type { CheckedHistory, RefusedHistory } from './engine/check/checked-history.ts';
export { clusterClients, clusterNodes, loadClusterFile } from './engine/config/cluster-target.ts';
export { type Config, defineConfig } from './engine/config/define-config.ts';
export { defineTarget } from './engine/config/define-server.ts';
export {
  defineCluster,
  defineStack,
  defineStateMachine,
  type StateMachineDefinition,
} from './engine/config/define-target.ts';
export type { NodeSystem } from './engine/config/exported-targets.ts';
export { extendTarget, type TargetExtension } from './engine/config/extend-target.ts';
export type { AbortedRun } from './engine/explore/aborted-runs.ts';
export { type ExploreOptions, explore, type ProgramExploreOptions } from './engine/explore/explore.ts';
export type { CorpusSummary, ExploreFinding, ExploreResults } from './engine/explore/explore-results.ts';
export { type ShrinkOptions, type ShrinkResults, shrink } from './engine/explore/shrink.ts';
export type { Controls, ProgressEvent } from './engine/progress.ts';
export { type ReplayOptions, type ReplayResults, replay } from './engine/replay/replay.ts';
export type { ReplayedSchedules } from './engine/replay/replay-schedules.ts';
export { type RunNodeOptions, runNode } from './engine/run-node.ts';
export { type MergeOptions, merge } from './engine/runs/merge.ts';
export type { TestedRun } from './engine/runs/perform.ts';
export { type ReportOptions, type ReportResults, report } from './engine/runs/report.ts';
export { type ProgramRunSpec, type RunOptions, type RunSpec, run } from './engine/runs/run.ts';
export { type RunManyOptions, runMany } from './engine/runs/run-many.ts';
export { type ScorecardOptions, scorecard } from './engine/runs/scorecard.ts';
export type { ShardResults } from './engine/runs/shard.ts';
export type { NearMiss } from './explore/runs/near-misses.ts';
export type { HitRate } from './explore/shrink/shrink-by-repetition.ts';
export { BadInput, type BadInputCode, SpecError } from './harness/diagnostics/bad-input.ts';
export { defineScenario } from './harness/parts/scenario-workload.ts';
export type { Nemesis, Workload } from './harness/parts/test-parts.ts';
export type { StatementError, StatementResult, Verb } from './harness/recording/decoded-request.ts';
export type { EvidenceGap } from './harness/results/gaps.ts';
export type { Load } from './harness/results/load.ts';
export type { Results, RunsResults } from './harness/results/results.ts';
export type { RunOutcome } from './harness/run/run.ts';
export type { HeldRequest, Hold, HoldOptions, RequestMatch } from './harness/scenarios/hold.ts';
export type { Scenario, ScenarioContext } from './harness/scenarios/scenario.ts';
export type { SecretNames } from './harness/secrets/credential-names.ts';
export type { Fault, FaultName } from './harness/spec/fault.ts';
export type { TestSpec } from './harness/spec/spec.ts';
export type {
  Database,
  DatabaseOrigin,
  MysqlDatabase,
  PostgresDatabase,
  RedisDatabase,
} from './harness/systems/databases.ts';
export type {
  ClusterFaults,
  ClusterLink,
  ExternalCluster,
  FaultControl,
  FaultDefinition,
  FaultDefinitions,
} from './harness/systems/external-cluster.ts';
export { type HttpAnswer, HttpClient, NoAnswer } from './harness/systems/http-client.ts';
export type {
  ClientSetting,
  ContainerPlan,
  ContainerSystem,
  CronCommand,
  Endpoint,
  ImageSource,
  MachineProgram,
  MemberStatus,
  NodePlan,
  Placement,
  PlanInput,
  ServerDefinition,
  SystemClient,
  SystemOperation,
} from './harness/systems/server-definition.ts';
export type { StackDefinition, StackSettings } from './harness/systems/stack.ts';
export type { Mail, StandIn, StandInCall } from './harness/systems/stand-ins.ts';
export type { Credentials, TlsFiles } from './harness/systems/tls.ts';
export type { ClusterDefinition } from './harness/systems/validate-cluster.ts';
export type { TargetDefinition } from './harness/systems/validate-target.ts';
export type { Call } from './history/calls.ts';
export type { Gap } from './history/gaps.ts';
export { History } from './history/history.ts';
export { HistoryError, MalformedHistory } from './history/malformed.ts';
export type { Op, OpType, Process } from './history/op.ts';
export { parseHistory, type ReadHistoryOptions, readHistory } from './history/read.ts';
export { Keyword, type Value } from './history/value.ts';
export { defineNemesis, type FaultTurn, type NemesisDefinition } from './nemesis/define-nemesis.ts';
export type { Body, ErrorBody, ErrorName, Json, Message } from './node-contract/message.ts';
export { errorBody, errorCodes } from './node-contract/message.ts';
export type {
  Boot,
  Description,
  Durable,
  DurableLog,
  Effect,
  Event,
  NodeMachine,
  StartEvent,
  SyncFailed,
} from './node-contract/node.ts';
export { Outbox } from './node-contract/outbox.ts';
export type { ClientExchange, Outcome, ServiceName, ServiceOp } from './node-contract/service.ts';
export type {
  Bug,
  Guarantee,
  Invariant,
  InvariantMonitor,
  TargetOption,
  Trigger,
  TuningParameter,
} from './node-contract/system.ts';
export { type RacesOptions, races } from './races/command/races.ts';
export type { RaceResults } from './races/model/verdict.ts';
export type { Scorecard } from './reports/html/scorecard.ts';
export { type ComposeOptions, fromCompose } from './runtime/real/docker/compose.ts';
export { exploreSuite, type SuiteOptions } from './suite/command/explore-suite.ts';
export type { SuiteResults, TestResult } from './suite/model/results.ts';
export type { ClusterClients } from './targets/real/cluster-file/clients.ts';
export type { ClusterNodes } from './targets/real/cluster-file/nodes.ts';
export type { ClientSettings, NodeSettings, RoleSettings } from './targets/real/cluster-file/settings.ts';
export { thirdPartyTargets } from './targets/real/index.ts';
export { type AskedOp, defineWorkload, type Turn, type WorkloadDefinition } from './workloads/define-workload.ts';
