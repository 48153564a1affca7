/** Entry point of the proxy that delays a third-party node's traffic inside its container. */
import { runDelayProxy } from '../runtime/servers/delay-proxy.ts';

runDelayProxy();
