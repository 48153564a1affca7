-- always: the accounts hold 800 in total
SELECT sum(balance) AS total FROM accounts HAVING sum(balance) <> 800;
