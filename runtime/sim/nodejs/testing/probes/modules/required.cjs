exports.kind = 'required';
exports.partial = Object.keys(require('./common.cjs'));
