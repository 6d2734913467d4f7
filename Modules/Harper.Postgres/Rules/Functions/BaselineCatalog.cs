using System.Text.RegularExpressions;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Postgres;

/// <summary>
/// The functions, operators and types of release 0.3.0. A stored expression that uses any other needs storage format 15 (ADR 53).
/// The lists never change, so a new overload needs no entry.
/// </summary>
internal static partial class BaselineCatalog
{
    /// <summary>Each entry has the names that share a list of parameters.</summary>
    private const string Signatures = """
        current_catalog current_database current_date current_role current_schema current_timestamp current_user();
        gen_random_uuid getdatabaseencoding localtime localtimestamp now pg_advisory_unlock_all pg_backend_pid();
        pg_client_encoding pg_get_keywords pg_is_in_recovery pg_is_wal_replay_paused pg_my_temp_schema pi random();
        session_user statement_timestamp transaction_timestamp user uuid_generate_v4 version();
        json_build_array json_build_object jsonb_build_array jsonb_build_object(...); array_prepend ||(T _T);
        _pg_expandarray cardinality unnest(_T); array_append array_position array_remove ||(_T T); array_replace(_T T T);
        && <@ @> array_cat ||(_T _T); [] array_length array_lower array_upper generate_subscripts(_T int4); [:](_T int4 int4);
        array_to_string(_T text text?); pg_options_to_table(_text);
        array_to_json pg_database_size pg_typeof quote_literal quote_nullable row_to_json to_json to_jsonb(any);
        concat num_nonnulls num_nulls pg_get_function_arguments pg_get_function_identity_arguments(any ...);
        pg_get_function_result pg_get_functiondef pg_get_partkeydef pg_get_ruledef(any ...);
        pg_get_statisticsobjdef_columns pg_get_triggerdef pg_tablespace_location(any ...); ||(any text); current_schemas(bool);
        length octet_length sha256(bytea); ||(bytea bytea); encode(bytea text); acldefault(char oid); -(date date); + -(date int4);
        + -(date interval); +(date time); + - @ abs(float4); * + - /(float4 float4); * + - /(float4 float8); to_char(float4 text);
        + - @ abs acos asin atan cbrt ceil ceiling cos cot degrees exp floor ln log log10 radians round sign sin(float8);
        sqrt tan to_timestamp trunc |/(float8); * + - /(float8 float4); * + - / ^ atan2 pow power(float8 float8);
        width_bucket(float8 float8 float8 int4); *(float8 interval); to_char(float8 text); + - @ abs ~(int2);
        # % & * + - / mod |(int2 int2); << >>(int2 int4); + - @ abs chr pg_encoding_to_char to_hex ~(int4); +(int4 date);
        # % & * + - / << >> mod |(int4 int4); make_time(int4 int4 float8); make_date(int4 int4 int4);
        make_timestamp(int4 int4 int4 int4 int4 float8); generate_series(int4 int4 int4?); to_char(int4 text);
        make_interval(int4? int4? int4? int4? int4? int4? float8?); + - @ abs to_hex ~(int8); << >>(int8 int4);
        # % & * + - / mod |(int8 int8); generate_series(int8 int8 int8?); to_char(int8 text); +(interval date); * /(interval float8);
        +(interval interval); -(interval interval?); to_char(interval text); +(interval time); +(interval timestamp);
        date_bin(interval timestamp timestamp); +(interval timestamptz); date_bin(interval timestamptz timestamptz);
        json_array_elements json_array_elements_text json_array_length json_each json_each_text json_object_keys(json);
        json_typeof(json); json_extract_path json_extract_path_text(json ...); #> #>>(json _text); -> ->>(json int4);
        -> ->>(json text); jsonb_array_elements jsonb_array_elements_text jsonb_array_length jsonb_each jsonb_each_text(jsonb);
        jsonb_object_keys jsonb_strip_nulls jsonb_typeof(jsonb); jsonb_extract_path jsonb_extract_path_text(jsonb ...);
        #- #> #>> - ?& ?|(jsonb _text); jsonb_insert jsonb_set(jsonb _text jsonb bool?); [](jsonb any); - -> ->>(jsonb int4);
        <@ @> ||(jsonb jsonb); - -> ->> ? @? jsonb_exists jsonb_path_exists jsonb_path_query jsonb_path_query_array(jsonb text);
        jsonb_path_query_first(jsonb text); [](name int4); has_column_privilege(name oid any text);
        has_any_column_privilege has_database_privilege has_schema_privilege has_table_privilege(name oid text);
        has_column_privilege(name text any text);
        has_any_column_privilege has_database_privilege has_schema_privilege has_table_privilege(name text text);
        @ abs ceil ceiling floor pg_size_pretty sign sqrt trim_scale(numeric); round trunc(numeric int4?);
        % * / ^ div mod pow power(numeric numeric); generate_series(numeric numeric numeric?);
        + - exp ln log log10(numeric numeric?); to_char(numeric text);
        pg_collation_is_visible pg_function_is_visible pg_get_userbyid pg_is_other_temp_schema(oid);
        pg_opclass_is_visible pg_opfamily_is_visible pg_relation_is_publishable pg_stat_get_numscans(oid);
        pg_table_is_visible pg_type_is_visible(oid); has_column_privilege(oid any text); pg_get_constraintdef(oid bool?);
        col_description format_type(oid int4); pg_get_indexdef(oid int4? bool?); shobj_description(oid name);
        obj_description(oid name?);
        has_any_column_privilege has_database_privilege has_schema_privilege has_table_privilege(oid text);
        pg_indexam_has_property(oid text); pg_partition_ancestors pg_relation_size pg_table_size pg_total_relation_size(regclass);
        pg_get_viewdef(regclass any?);
        ascii char_length character_length initcap length lower md5 octet_length parse_ident quote_ident reverse(text);
        to_regclass to_regnamespace to_regtype upper(text); format(text ...); ||(text any); concat_ws(text any ...);
        has_column_privilege(text any text); current_setting(text bool?); date_part extract(text date); left repeat right(text int4);
        substr substring(text int4 int4?); lpad rpad(text int4 text?); date_part date_trunc extract(text interval);
        pg_get_expr(text oid bool?);
        decode has_any_column_privilege has_database_privilege has_schema_privilege has_table_privilege(text text);
        pg_get_serial_sequence position starts_with strpos substring to_date to_timestamp ||(text text); set_config(text text bool);
        split_part(text text int4); replace translate(text text text); regexp_replace(text text text text?);
        !similar !~ !~* !~~ !~~* regexp_like regexp_match regexp_matches regexp_split_to_array(text text text?);
        regexp_split_to_table similar string_to_array ~ ~* ~~ ~~*(text text text?); btrim ltrim rtrim(text text?);
        date_part extract(text time); date_part date_trunc extract timezone(text timestamp);
        date_part date_trunc extract timezone(text timestamptz); date_trunc(text timestamptz text); +(time date); + -(time interval);
        -(time time); + -(timestamp interval); to_char(timestamp text); -(timestamp timestamp);
        generate_series(timestamp timestamp interval); age(timestamp timestamp?); + -(timestamptz interval);
        to_char(timestamptz text); -(timestamptz timestamptz); generate_series(timestamptz timestamptz interval);
        age(timestamptz timestamptz?);
        """;

    private static readonly string[] Types = (
        "bool bpchar bytea char date float4 float8 inet int2 int4 int8 interval json jsonb name numeric oid record regclass "
        + "regnamespace regproc regprocedure regtype text time timestamp timestamptz unknown uuid varchar void").Split(' ');

    private static readonly ILookup<string, string[]> Overloads = (
        from entry in Signatures.Split(");", StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)
        let parts = entry.Split('(')
        from name in parts[0].Split(' ')
        select KeyValuePair.Create(name, parts[1].Split(' ', StringSplitOptions.RemoveEmptyEntries)))
        .ToLookup(pair => pair.Key, pair => pair.Value);

    /// <summary>Names the type if the release lacks it.</summary>
    public static string? FeatureOf(PgType type)
    {
        var element = type.Element ?? type;
        var isNewer = element.IsBuiltIn ? !Types.Contains(element.Name) : element.IsComposite || type.HasDomain;
        return isNewer ? $"the type {element}" : null;
    }

    /// <summary>Names the call if the release cannot compute it.</summary>
    public static string? FeatureOf(string name, PgChoice overload, Typed[] arguments)
    {
        // Collations have a capability of their own.
        name = name.Replace(Collation.AsciiSuffix, "", StringComparison.Ordinal);
        if (!Overloads[name].Any(parameters => Used(parameters).SequenceEqual(Used(overload.Function.Parameters))))
            return $"the {(char.IsLetter(name[0]) ? "function" : "operator")} {name}({string.Join<PgType>(", ", overload.Types)})";
        var takesPath = name == "@?" || name.StartsWith("jsonb_path", StringComparison.Ordinal);
        return takesPath && arguments[1].Value is Literal { Value: string path } && !SimplePath().IsMatch(path) ? "this JSON path" : null;

        IEnumerable<string> Used(string[] parameters) =>
            parameters.Where((type, index) => index < arguments.Length || type[^1] != '?').Select(type => type.TrimEnd('?'));
    }

    [GeneratedRegex("""^\s*(lax\s+)?\$(\.\*|\.[\p{L}_]\w*|\."[^"\\]*"|\[(\*|last|[0-9]{1,9})\])*\s*$""", RegexOptions.ExplicitCapture)]
    private static partial Regex SimplePath();
}
