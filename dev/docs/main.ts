/** `npm run docs`: regenerates the generated parts of the manual. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pages, regeneratePage, root } from './pages.ts';

for (const page of pages()) writeFileSync(join(root, page), regeneratePage(page));
