import own from 'probed';
import internal from '#internal';

export default [own, internal.kind];
