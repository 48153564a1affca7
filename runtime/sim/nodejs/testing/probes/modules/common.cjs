exports.named = 'named';
exports.own = require('probed');
exports.facts = [this === exports, module.loaded, __filename, require.main === module, "import('text')"];
exports.load = async () => (await import('./imported.mjs')).default;
