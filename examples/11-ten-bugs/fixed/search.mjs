import { inBackground } from '../lib/background.mjs';
import { serve } from '../lib/http.mjs';
import { transaction } from '../lib/postgres.mjs';

async function publish({ title }) {
  const id = await transaction(async (db) => {
    const { rows } = await db.query('INSERT INTO articles (title) VALUES ($1) RETURNING id', [title]);
    await db.query('INSERT INTO revisions (article) VALUES ($1)', [rows[0].id]);
    return rows[0].id;
  });
  await updateIndex();
  return id;
}

function updateIndex() {
  return transaction(async (db) => {
    const { rows } = await db.query('SELECT id, title FROM articles EXCEPT SELECT article, title FROM search_index');
    for (const { id, title } of rows)
      await db.query('INSERT INTO search_index VALUES ($1, $2) ON CONFLICT DO NOTHING', [id, title]);
    return rows.length > 0;
  });
}

void inBackground(5000, updateIndex);
serve({ 'POST /articles': publish });
