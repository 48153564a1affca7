/** Derives from its context what a short id refers to, because order 7 and product 7 may have different counterparts. */

import { normalizedName } from '../../../harness/secrets/credential-names.ts';
import type { Field } from '../fields.ts';

const idWord = /^(?:ids?|pks?|slug|number|code|key)$/;

/** Names that say nothing about the objects in them. */
const wrapper = /^(?:data|results?|nodes?|edges|content|rows|records|payload|input|variables|params|attributes)$/;

/** Segments that follow the name of a resource. */
const action = /^(?:new|create|add|save|edit|update|delete|remove|list|search|index|json|php)$/;

const wordsOf = (name = ''): readonly string[] => normalizedName(name).match(/[a-z]+/g) ?? [];

/** Gives the singular and the plural of a noun one form, which need not be a word. */
const stemOf = (noun = ''): string => noun.replace(/ies$/, 'y').replace(/[es]+$/, '');

const segmentsOf = (path: string): readonly string[] => path.replace(/\?.*/s, '').split('/').filter(Boolean);

/** Returns the resource of a path, such as `orders` for `/api/orders/7/edit`. */
const resourceOf = (path: string): string | undefined =>
  segmentsOf(path)
    .filter((segment) => !/\d/.test(segment))
    .flatMap((segment) => wordsOf(segment))
    .findLast((word) => !action.test(word));

/** Whether the field is a segment of a path, or has a name such as `id`, `orderId`, or `tag_ids[]`. */
export const namesId = ({ name }: Field): boolean => name === '' || idWord.test(wordsOf(name).at(-1) ?? '');

/**
 * Returns the same kind for `/orders/7`, `order_id=7`, `{"order": {"id": 7}}`, and `{"id": 7}` in the reply to `POST /orders`.
 *
 * @param path The path of the request to which the field or its reply belongs.
 */
export function kindOf({ name, owner }: Field, path: string): string {
  // A list calls its own objects `items`, but the items of `/orders/7` are not orders.
  const isWrapper = (word: string): boolean =>
    wrapper.test(word) || (word === 'items' && name !== '' && !/\d/.test(segmentsOf(path).at(-1) ?? ''));
  const nouns = [...wordsOf(owner), ...wordsOf(name)].filter((word) => !idWord.test(word) && !isWrapper(word));
  return stemOf(nouns.at(-1) ?? resourceOf(path));
}

/** Returns the kinds that a path names in the plural. */
export const collectionsOf = (path: string): readonly string[] =>
  segmentsOf(path).flatMap((segment) => (segment.endsWith('s') ? stemOf(wordsOf(segment).at(-1)) : []));
