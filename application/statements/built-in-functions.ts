/** The functions of PostgreSQL, MySQL, and common extensions that neither write to tables nor take locks. */

const families =
  /^(?:pg_(?!.*advisory|notify)|_pg_|jsonb?_|array_|current_|regexp_|regr_|bit_|bool_|ts_|st_|uuid_|utc_|inet6?_|txid_|percentile_|stddev|has_\w+_privilege$)|_(?:timestamp|tsquery|description|length)$/;

const names = new Set(
  `abs acos adddate addtime aes_decrypt aes_encrypt age any_value ascii asin atan atan2 avg bin bin_to_uuid btrim cardinality cast
  cbrt ceil ceiling char chr coalesce concat concat_ws connection_id conv convert convert_from convert_to convert_tz corr cos cot
  count crc32 crypt cume_dist curdate currval curtime database date date_add date_bin date_format date_part date_sub date_trunc
  datediff daterange day dayname dayofmonth dayofweek dayofyear decode degrees dense_rank digest div elt encode enum_range every
  exists exp extract field find_in_set first_value floor format format_type found_rows from_base64 from_days from_unixtime
  gen_random_bytes gen_random_uuid gen_salt generate_series generate_subscripts get_bit get_byte greatest group_concat hashtext
  hashtextextended hex hmac host hour hstore if ifnull initcap instr int4range int8range isempty isfinite isnull justify_interval
  lag last_day last_insert_id last_value lastval lcase lead least left length levenshtein ln locate log log10 log2 lower lpad ltrim
  make_date make_interval make_time make_timestamptz makedate max md5 microsecond mid min minute mod mode month monthname nextval
  now nth_value ntile nullif num_nonnulls num_nulls numrange overlay percent_rank pgp_sym_decrypt pgp_sym_encrypt pi point
  position pow power quarter quote quote_ident quote_literal radians rand random range_agg rank repeat replace reverse right round
  row_count row_number row_to_json rpad rtrim schema sec_to_time second set_config setweight sha sha1 sha2 sha256 sha512 sign
  similarity sin sleep soundex split_part sqrt starts_with std str_to_date strcmp string_agg string_to_array string_to_table
  strpos subdate substr substring substring_index subtime sum sysdate tan time time_bucket time_format time_to_sec timediff
  timeofday timestamp timestampadd timestampdiff timezone to_base64 to_char to_date to_days to_hex to_json to_jsonb to_number
  to_regclass to_regtype to_tsvector translate trim trunc truncate tsrange tstzrange ucase unaccent unhex unnest upper user uuid
  uuidv4 uuidv7 var_pop var_samp variance version week weekday width_bucket word_similarity xmlagg xpath year yearweek`.split(
    /\s+/,
  ),
);

export function isHarmlessFunction(name: string): boolean {
  const plain = name.toLowerCase().replace(/^pg_catalog\./, '');
  return names.has(plain) || families.test(plain);
}
