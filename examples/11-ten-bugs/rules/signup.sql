-- eventually: every user gets a welcome email
SELECT id FROM users WHERE id NOT IN (SELECT recipient FROM emails);
