-- eventually: every article is in the search index
SELECT id FROM articles WHERE id NOT IN (SELECT article FROM search_index);
