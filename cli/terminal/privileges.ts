/** Without root, the namespace runtime must restart ftest in a new user namespace. */
import type { StartEvent } from '../../engine/progress.ts';

/** If another process had to run the command, throws an error with its exit code in `delegatedCode`. */
export async function obtainPrivileges({ spec }: StartEvent): Promise<void> {
  if (spec.runtime !== 'namespace') return;
  const code = await (await import('../../runtime/real/namespace/user-namespace.ts')).reexecInUserNamespace();
  if (code !== undefined) throw Object.assign(new Error('another process ran the command'), { delegatedCode: code });
  (await import('../../runtime/os/root.ts')).actAsCaller();
}
