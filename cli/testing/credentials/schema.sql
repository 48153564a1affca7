CREATE TABLE projects (id int PRIMARY KEY, ping_key text, token_balance int, game_token text, door_code text, note text);
INSERT INTO projects VALUES (1, 'zzzzzzzzpingkey', 100);
