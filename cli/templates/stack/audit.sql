-- Edit: each query must return no rows, either "always" or "eventually". See docs/guides/rules.md in the ftest package.
-- For example, SELECT seat FROM tickets GROUP BY seat HAVING count(*) > 1 finds seats that were sold twice.

-- eventually: no transaction is left open
SELECT query FROM pg_stat_activity WHERE state LIKE 'idle in transaction%' AND state_change < now() - interval '5 s';
