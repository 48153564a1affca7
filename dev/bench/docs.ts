/** `npm run docs`: makes the generated parts of the docs anew, after a change of what targets say of themselves. */
import { writeMeasured } from './measured.ts';

writeMeasured({});
