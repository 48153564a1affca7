/** Shows where the threads of a supervised program are. */
import { readFileSync } from 'node:fs';
import { basename } from 'node:path';
import { getOrInsert } from '../../checkers/group-by.ts';
import type { SourceFrame } from '../../harness/recording/code-places.ts';
import { orUndefined } from '../../harness/support/or-undefined.ts';
import { ElfFile, withOpenFile, wordAt } from '../../runtime/sim/linux/functions/elf-file.ts';
import { CallFrames, type FrameRegisters } from '../../runtime/sim/linux/places/call-frames.ts';
import { OwnCode } from '../../runtime/sim/linux/places/own-code.ts';
import { SymbolIndex } from '../../runtime/sim/linux/places/symbol-index.ts';
import { callNames } from '../../runtime/sim/linux/supervisor.ts';
import type { WaitingThread } from '../model/test-run.ts';

/** The fields of `stack_header` in ../supervisor/thread-info.c. */
const headerFields = ['id', 'process', 'call', 'instructionPointer', 'stackPointer', 'framePointer', 'length'] as const;

type ThreadStack = Record<(typeof headerFields)[number], number> & { readonly bytes: Buffer };

interface Mapping {
  readonly start: number;
  readonly end: number;
  readonly fileOffset: number;
  readonly path: string;
}

interface MappedFile {
  readonly elf: ElfFile;
  readonly index: SymbolIndex;
  readonly callFrames: CallFrames;
  readonly own: OwnCode | undefined;
}

interface UnwoundFrame {
  readonly frame: SourceFrame;
  readonly isOwn: boolean;
}

const depthMax = 100;
const shownFramesMax = 4;

function* stacksIn(reply: Buffer): Generator<ThreadStack> {
  for (let at = 0; at < reply.length; ) {
    const header = Object.fromEntries(headerFields.map((name, index) => [name, reply.readDoubleLE(at + 8 * index)]));
    const start = at + 8 * headerFields.length;
    at = start + header.length!;
    yield { ...header, bytes: reply.subarray(start, at) } as ThreadStack;
  }
}

const codeMappingsOf = (maps: string): readonly Mapping[] =>
  [...maps.matchAll(/^(\w+)-(\w+) r.x. (\w+) \S+ \d+ +(\/.*)$/gm)].map(([, start, end, fileOffset, path]) => ({
    start: Number.parseInt(start!, 16),
    end: Number.parseInt(end!, 16),
    fileOffset: Number.parseInt(fileOffset!, 16),
    path: path!,
  }));

const readMappedFile = (path: string): MappedFile | undefined =>
  orUndefined(() =>
    withOpenFile(path, (fd) => {
      const elf = new ElfFile(fd);
      const index = new SymbolIndex(elf);
      return { elf, index, callFrames: new CallFrames(elf), own: orUndefined(() => new OwnCode(elf, index)) };
    }),
  );

/** Returns the frames up to the first that cannot be followed, the innermost first. */
function unwind(
  stack: ThreadStack,
  mappings: readonly Mapping[],
  fileOf: (path: string) => MappedFile | undefined,
): readonly UnwoundFrame[] {
  const stackWordAt = (address: number): number | undefined =>
    orUndefined(() => wordAt(stack.bytes, address - stack.stackPointer), RangeError);
  const frames: UnwoundFrame[] = [];
  for (let registers: FrameRegisters | undefined = stack; registers !== undefined && frames.length < depthMax; ) {
    // A return address may already belong to the next line.
    const pointer: number = registers.instructionPointer - (registers === stack && stack.call === -1 ? 0 : 1);
    const mapping = mappings.find(({ start, end }) => pointer >= start && pointer < end);
    const file = mapping && fileOf(mapping.path);
    const address = file?.elf.addressOfOffset(pointer - mapping!.start + mapping!.fileOffset);
    if (file === undefined || address === undefined) break;
    const symbol = file.index.symbolAt(address);
    const own = (symbol && file.own?.framesAt(symbol, address)) ?? [];
    frames.push(...own.map((frame) => ({ frame, isOwn: true })));
    if (own.length === 0)
      frames.push({ frame: { function: symbol ? file.index.nameOf(symbol) : basename(mapping!.path) }, isOwn: false });
    registers = file.callFrames.callerOf(address, registers, stackWordAt);
  }
  return frames;
}

/**
 * Returns the threads in the order of their start. If any of them is in the program's own code, the others are left out.
 *
 * @param reply The reply to the command `listStacks`.
 * @param root The machine's root folder, as this process reaches it.
 */
export function waitingThreadsOf(reply: Buffer, root: string): readonly WaitingThread[] {
  const files = new Map<string, MappedFile | undefined>();
  const fileOf = (path: string): MappedFile | undefined => getOrInsert(files, path, () => readMappedFile(root + path));
  const threads = [...stacksIn(reply)].reverse().map((stack): WaitingThread => {
    const read = (name: string): string =>
      orUndefined(() => readFileSync(`${root}/proc/${stack.process}/task/${stack.id}/${name}`, 'utf8')) ?? '';
    const frames = unwind(stack, codeMappingsOf(read('maps')), fileOf);
    const own = frames.filter(({ isOwn }) => isOwn);
    const callee = frames[frames.indexOf(own[0]!) - 1]?.frame.function;
    const call = stack.call === -1 ? undefined : callNames[stack.call];
    const waitsIn = call && (callee === undefined || callee.includes('.so') ? call : callee);
    return {
      name: `thread ${stack.id} (${read('comm').trim()})`,
      state: waitsIn === undefined ? 'running' : `in ${waitsIn}`,
      frames: own.slice(0, shownFramesMax).map(({ frame }) => frame),
    };
  });
  const inOwnCode = threads.filter(({ frames }) => frames.length > 0);
  return inOwnCode.length > 0 ? inOwnCode : threads;
}
