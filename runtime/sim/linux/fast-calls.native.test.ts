/** Tests supervisor/fast-calls.c. A yield point makes every call stop, which gives the run to compare with. */
import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { beforeAll, describe, expect, test } from 'vitest';
import { temporaryFolder } from '../../../cli/testing/ftest.ts';
import { quickGoEnvironment } from '../../../dev/testing/go-builds.ts';
import { findProgram } from '../../installed.ts';
import { runAs } from '../machine/running.ts';
import { Checkpoint } from './checkpoint/checkpoint.ts';
import { withImageFolder } from './checkpoint/image-folder.ts';
import { routeAlong, SharedBoot } from './checkpoint/shared-boot.ts';
import { branchKernels, kernelsOf } from './kernel.ts';
import { hasSupervisor, onMachines } from './testing/machines.ts';

const source = `package main

import ("fmt"; "io"; "net"; "os"; "os/exec"; "sync"; "syscall"; "time")

// Returns a connection that has been used often, and its descriptor.
func busyConnection() (connection net.Conn, fd int) {
  connection, _ = net.Dial("tcp", "127.0.0.1:80")
  for i := 0; i < 40; i++ {
    connection.Write([]byte("x"))
    connection.Read(make([]byte, 1))
  }
  raw, _ := connection.(*net.TCPConn).SyscallConn()
  raw.Control(func(number uintptr) { fd = int(number) })
  return
}

func main() {
  listener, _ := net.Listen("tcp", "127.0.0.1:80")
  go func() {
    for {
      connection, _ := listener.Accept()
      go io.Copy(struct{ io.Writer }{connection}, struct{ io.Reader }{connection})
    }
  }()
  busyConnection()
  time.Sleep(2 * time.Second)
  var group sync.WaitGroup
  for i := 0; i < 4; i++ {
    group.Add(1)
    go func() { busyConnection(); group.Done() }()
  }
  group.Wait()
  buffer := make([]byte, 4)
  for i := 0; i < 5; i++ {
    // Without a stop, these reads would return real random bytes, or block the supervisor.
    _, fd := busyConnection()
    device, _ := syscall.Open("/dev/urandom", syscall.O_NONBLOCK, 0)
    syscall.Dup3(device, fd, 0)
    syscall.Read(fd, buffer)
    fmt.Println(buffer)
    connection, fd := busyConnection()
    syscall.SetNonblock(fd, false)
    syscall.Write(fd, []byte("y"))
    fmt.Println(syscall.Read(fd, buffer))
    connection, fd = busyConnection()
    connection.(*net.TCPConn).CloseWrite()
    fmt.Println(syscall.Write(fd, buffer))
  }
  fmt.Println(exec.Command("true").Run(), time.Now().UnixNano())
  time.Sleep(10 * time.Second)
  busyConnection()
  os.Exit(0)
}
`;

/** Each stop is a context switch of a thread. */
function switchesOn({ root }) {
  const processes = readdirSync(`${root.path}/proc`).filter((name) => Number(name) > 1);
  const folders = processes.flatMap((id) =>
    readdirSync(`${root.path}/proc/${id}/task`).map((thread) => `${root.path}/proc/${id}/task/${thread}`),
  );
  const countOf = (folder) => /^voluntary_ctxt_switches:\s*(\d+)/m.exec(readFileSync(`${folder}/status`, 'utf8'))[1];
  return folders.reduce((sum, folder) => sum + Number(countOf(folder)), 0);
}

describe.runIf(hasSupervisor && process.arch === 'x64' && findProgram('go'))('fast calls', () => {
  const project = temporaryFolder();
  beforeAll(() => {
    writeFileSync(`${project}/main.go`, source);
    execFileSync('go', ['build', '-o', 'app', 'main.go'], { cwd: project, env: quickGoEnvironment });
  }, 300_000);

  /** The run passes a checkpoint after one second. */
  async function run(seed, command, { yieldPoints, imageFolder }) {
    const sharedBoot =
      imageFolder && new SharedBoot(await routeAlong([new Checkpoint(imageFolder, 'boot')]), new Map());
    let switches = 0;
    const { result, transcript } = await onMachines(seed, async (addMachine, world) => {
      const kernels = Object.assign(world.stateOf(kernelsOf), { imageFolder, sharedBoot, yieldPoints });
      const sleep = (delayNs) => new Promise((resolve) => world.harness.after(delayNs, resolve));
      const { ended } = addMachine('n1', { project }).sh(command);
      await sleep(1e9);
      runAs(undefined, () => branchKernels(world, seed));
      await sleep(8e9);
      switches = runAs(undefined, () => switchesOn(kernels.all[0]));
      return ended;
    });
    return { switches, outcome: { result, schedule: transcript.schedule } };
  }

  test.for([
    [1, './app'],
    [2, './app'],
    [3, 'GOMAXPROCS=1 ./app'],
  ])('save stops and change nothing, with the seed %i and the command %s', async ([seed, command]) => {
    const stopping = await run(seed, command, { yieldPoints: ['0x1000'] });
    expect(stopping.outcome.result).toMatchObject({
      code: 0,
      output: expect.stringContaining('1 <nil>\n-1 broken pipe'),
    });
    const fast = await run(seed, command, {});
    expect(fast.outcome).toEqual(stopping.outcome);
    expect(fast.switches).toBeLessThan(0.9 * stopping.switches);
    const restored = await withImageFolder((imageFolder) => run(seed, command, { imageFolder }));
    expect(restored.outcome).toEqual(stopping.outcome);
  });
});
