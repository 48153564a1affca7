export { RuntimeFailed } from '../harness/diagnostics/failures.ts';
