/** Reads the stacks that Go's runtime prints at a deadlock, at a timeout, and after SIGQUIT. */
import type { SourceFrame } from '../../harness/recording/code-places.ts';
import { shownPathOf } from '../../runtime/sim/linux/places/operations.ts';
import type { WaitingThread } from '../model/test-run.ts';

const goroutine = /^goroutine (\d+)[^[\n]*\[([^\],\n]+)[^\n]*\]:\n((?:[^\n]+\n?)+)/gm;
const call = /^(?!created by )(\S+)\([^()\n]*\)\n\t(.+\.go):(\d+)/gm;

const shownFramesMax = 4;

/** Returns the goroutines that are in the project's code. Code that was built with -trimpath is recognized by its relative path. */
export function goroutinesIn(output: string): readonly WaitingThread[] {
  const isOwn = (file: string): boolean =>
    !/@v\d|\/vendor\/|_testmain\.go$/.test(file) &&
    (file.startsWith(`${process.cwd()}/`) || /^(?:\.\/|[^/]+\.[^/]+\/)/.test(file));
  return [...output.matchAll(goroutine)].flatMap(([, id, state, stack]) => {
    const frames = [...stack!.matchAll(call)].flatMap(([, name, file, line]): SourceFrame | [] =>
      isOwn(file!) ? { function: name!.replace(/^.*\//, ''), file: shownPathOf(file!), line: Number(line) } : [],
    );
    return frames.length === 0
      ? []
      : { name: `goroutine ${id}`, state: state!, frames: frames.slice(0, shownFramesMax) };
  });
}
