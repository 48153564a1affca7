/** The program in a container that delays what a third-party node sends and receives. */
import { runDelayProxy } from '../runtime/third-party/delay-proxy.ts';

runDelayProxy();
