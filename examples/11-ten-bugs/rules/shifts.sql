-- always: every shift has a doctor on call
SELECT shift FROM duties GROUP BY shift HAVING NOT bool_or(is_on_call);
