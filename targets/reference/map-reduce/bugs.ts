/** Common bugs in MapReduce implementations. If a bug also tunes a parameter, its summary says so. */

import { type PlantedBug, toBugs } from '../../shared/bugs.ts';
import type { DiskBugName } from '../../shared/disk-fault-handling.ts';
import type { MapReduceConfig } from './config.ts';

const paper = 'Dean and Ghemawat 2004 (MapReduce)';

const planted = [
  {
    name: 'commits-each-attempt',
    summary: 'Every completed attempt of a reduce task appends its output, not only the first.',
    source: `${paper}, §3.3; SPARK-4879`,
  },
  {
    name: 'keeps-lost-output',
    summary: 'Map tasks that completed on a failed worker are not re-executed.',
    source: `${paper}, §3.3`,
    nemesis: ['kill'],
  },
  {
    name: 'counts-copies',
    summary: 'The master counts a completed backup of a map task as another completed task.',
    source: `${paper}, §3.6`,
  },
  {
    name: 'forgets-commits',
    summary: 'The master does not persist committed output, so it reruns jobs after a crash.',
    source: `${paper}, §3.3`,
    nemesis: ['kill'],
  },
  {
    name: 'reuses-attempts',
    summary: 'A restarted master reuses attempt numbers, and confuses old output with new.',
    source: `${paper}, §3.3`,
    nemesis: ['kill'],
  },
  {
    name: 'ends-at-last-part',
    summary:
      "A reducer starts when a map task's last part arrives, even if others are missing. Also sends one pair per part.",
    source: `${paper}, §3.1`,
    config: { pairsPerPart: 1 },
  },
  {
    name: 'lost-is-empty',
    summary: "A worker that has lost a task's output reports it as empty.",
    source: `${paper}, §3.3`,
    nemesis: ['kill'],
  },
  {
    name: 'accepts-again',
    summary: 'The master accepts a second job with the same name, which replaces the first and its output.',
    source: `${paper}, §3.3`,
  },
] as const satisfies readonly PlantedBug<MapReduceConfig>[];

export type BugName = DiskBugName | (typeof planted)[number]['name'];

export const bugs = toBugs<MapReduceConfig>(planted);
