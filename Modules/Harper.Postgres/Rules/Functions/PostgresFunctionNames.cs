using System.Collections.Frozen;

namespace Harper.Core.Sql.Postgres;

/// <summary>Tells a function that PostgreSQL has and this node lacks (0A000) from one that nobody has created (42883).</summary>
internal static class PostgresFunctionNames
{
    private static readonly string[] Prefixes = (
        "pg_ _pg_ pgp_ int2 int4 int8 float4 float8 numeric_ hash has_ json_ jsonb_ array_ regexp_ ts_ to_ txid_ lo_ xml inet_ regr_ uuid_ make_ "
        + "query_to_ table_to_ citext").Split(' ');

    private static readonly FrozenSet<string> Names = (
        "abbrev abs aclcontains acldefault aclexplode aclinsert aclremove acos acosd acosh age amvalidate area armor ascii asin asind asinh atan "
        + "atan2 atan2d atand atanh avg bit bit_and bit_count bit_length bit_or bit_xor bool bool_and bool_or bound_box box bpchar "
        + "booland_statefunc booleq boolge boolgt boolle boollt boolne boolor_statefunc interval_hash tsvectorin tsvectorout "
        + "brin_desummarize_range brin_summarize_new_values brin_summarize_range broadcast btequalimage btrim btvarstrequalimage cardinality cash_words "
        + "cbrt ceil ceiling center char char_length character_length chr cidr circle clock_timestamp col_description concat concat_ws convert "
        + "convert_from convert_to corr cos cosd cosh cot cotd count covar_pop covar_samp crypt cume_dist current_database current_query current_schema "
        + "current_schemas current_setting current_time current_user currtid2 currval date date_bin date_part date_trunc datemultirange daterange "
        + "daterange_canonical daterange_subdiff dearmor decode decrypt decrypt_iv degrees dense_rank dexp diagonal diameter div dlog1 dlog10 dround "
        + "dtrunc encode encrypt encrypt_iv enum_first enum_last enum_range every exp extract factorial family first_value floor fmgr_c_validator "
        + "fmgr_internal_validator fmgr_sql_validator format format_type gcd gen_random_uuid gen_salt generate_series generate_subscripts get_bit "
        + "get_byte get_current_ts_config getdatabaseencoding gin_clean_pending_list gin_compare_jsonb height host hostmask initcap interval "
        + "is_normalized isclosed isempty isfinite ishorizontal isopen isparallel isperp isvertical justify_days justify_hours justify_interval lag "
        + "last_value lastval lcm lead left length like like_escape line ln log log10 loread lower lower_inc lower_inf lowrite lpad lseg ltrim macaddr "
        + "macaddr8 macaddr8_set7bit makeaclitem masklen max md5 min min_scale mod mode money multirange multirange_intersect_agg_transfn mxid_age name "
        + "nameconcatoid netmask network nextval normalize notlike now npoints nth_value ntile num_nonnulls num_nulls numeric nummultirange numnode "
        + "numrange numrange_subdiff obj_description octet_length oid oidvectortypes overlaps overlay parse_ident path pclose percent_rank "
        + "percentile_cont percentile_disc phraseto_tsquery pi plainto_tsquery plpgsql_call_handler plpgsql_validator point polygon popen position "
        + "postgresql_fdw_validator pow power querytree quote_ident quote_literal quote_nullable radians radius random range_agg range_intersect_agg "
        + "range_intersect_agg_transfn range_merge rank regclass repeat replace reverse right round row_number row_security_active row_to_json rpad "
        + "rtrim scale session_user set_bit set_byte set_config set_masklen setseed setval setweight sha224 sha256 sha384 sha512 shobj_description sign "
        + "similar_escape similar_to_escape sin sind sinh slope spg_poly_quad_compress split_part sqrt statement_timestamp stddev stddev_pop "
        + "stddev_samp string_agg string_to_array string_to_table strip strpos substr substring sum suppress_redundant_updates_trigger tan tand tanh "
        + "text textlen time timeofday timestamp timestamptz timetz timezone transaction_timestamp translate trim_array trim_scale trunc tsmultirange "
        + "tsquery_phrase tsrange tsrange_subdiff tstzmultirange tstzrange tstzrange_subdiff tsvector_to_array tsvector_update_trigger "
        + "tsvector_update_trigger_column unique_key_recheck unistr unnest upper upper_inc upper_inf var_pop var_samp varbit varchar variance version "
        + "websearch_to_tsquery width width_bucket xid xpath xpath_exists")
        .Split(' ').ToFrozenSet();

    public static bool Has(string name) => Names.Contains(name) || Array.Exists(Prefixes, start => name.StartsWith(start, StringComparison.Ordinal));
}
