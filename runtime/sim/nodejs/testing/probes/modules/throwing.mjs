import './imported.mjs';

throw new Error('while loading');
