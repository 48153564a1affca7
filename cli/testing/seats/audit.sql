-- always: no seat has two tickets
SELECT seat FROM tickets GROUP BY seat HAVING count(*) > 1;

-- eventually: every ticket is mailed
SELECT seat FROM tickets WHERE NOT is_mailed;
