namespace Harper.Core.Sql.Postgres;

/// <summary>
/// A row of <c>pg_proc</c>. It has the functions that read and write the values of each type, because drivers choose their decoders by these names.
/// </summary>
/// <param name="Arguments">As <c>regprocedure</c> shows them.</param>
/// <param name="Result">The oid of a type.</param>
internal sealed record PgProcedure(int Oid, string Name, string Arguments, int Result)
{
    private const int CString = 2275, AnyArray = 2277, AnyEnum = 3500;

    /// <summary>For each type, the functions of <c>typinput</c>, <c>typoutput</c>, <c>typreceive</c> and <c>typsend</c>, with PostgreSQL's oids.</summary>
    private static readonly Dictionary<string, PgProcedure[]> ByType = new(
    [
        Family("array_", 750, 751, 2400, 2401), Family("bool", 1242, 1243, 2436, 2437), Family("bpchar", 1044, 1045, 2430, 2431),
        Family("bit_", 1564, 1565, 2456, 2457), Family("jsonpath_", 4001, 4003, 4002, 4004), Family("timetz_", 1350, 1351, 2472, 2473),
        Family("bytea", 1244, 31, 2412, 2413), Family("char", 1245, 33, 2434, 2435), Family("date_", 1084, 1085, 2468, 2469),
        Family("float4", 200, 201, 2424, 2425), Family("float8", 214, 215, 2426, 2427), Family("int2", 38, 39, 2404, 2405),
        Family("int2vector", 40, 41, 2410, 2411), Family("int4", 42, 43, 2406, 2407), Family("int8", 460, 461, 2408, 2409),
        Family("interval_", 1160, 1161, 2478, 2479), Family("json_", 321, 322, 323, 324), Family("jsonb_", 3806, 3804, 3805, 3803),
        Family("name", 34, 35, 2422, 2423), Family("numeric_", 1701, 1702, 2460, 2461), Family("oid", 1798, 1799, 2418, 2419),
        Family("oidvector", 54, 55, 2420, 2421), Family("record_", 2290, 2291, 2402, 2403), Family("regclass", 2218, 2219, 2452, 2453),
        Family("regnamespace", 4084, 4085, 4087, 4088), Family("regproc", 44, 45, 2444, 2445), Family("regprocedure", 2212, 2213, 2446, 2447),
        Family("regtype", 2220, 2221, 2454, 2455), Family("text", 46, 47, 2414, 2415), Family("time_", 1143, 1144, 2470, 2471),
        Family("timestamp_", 1312, 1313, 2474, 2475), Family("timestamptz_", 1150, 1151, 2476, 2477), Family("unknown", 109, 110, 2416, 2417),
        Family("uuid_", 2952, 2953, 2961, 2962), Family("varchar", 1046, 1047, 2432, 2433), Family("void_", 2298, 2299, 3120, 3121),
        Family("enum_", 3506, 3507, 3532, 3533), Family("inet_", 910, 911, 2496, 2497),
        Family("tsvector", 3610, 3611, 3639, 3638), Family("tsquery", 3612, 3613, 3641, 3640), Family("regconfig", 3736, 3737, 3738, 3739),
        Family("citext", 9002, 9003, 9004, 9005),
    ]);

    /// <summary>A domain has its own input functions, and the output functions of its base type.</summary>
    public static readonly PgProcedure[] OfDomain =
        [new(2597, "domain_in", "cstring,oid,integer", 2276), new(2598, "domain_recv", "internal,oid,integer", 2276)];

    public static IEnumerable<PgProcedure> All => ByType.Values.SelectMany(family => family).Concat(OfDomain);

    public string Signature => $"{Name}({Arguments})";

    public static PgProcedure[] Of(PgType type) =>
        ByType[type.IsComposite ? "record" : type.Category == 'E' ? "enum" : type.Name[0] == '_' ? "array"
            : type.Name == "refcursor" ? "text" : type.Name];

    public static PgProcedure? Find(long oid) => All.FirstOrDefault(one => one.Oid == oid);

    private static KeyValuePair<string, PgProcedure[]> Family(string stem, int input, int output, int receive, int send)
    {
        var name = stem.TrimEnd('_');
        var (oid, title) = PgType.Find(name) is { } type ? (type.Oid, type.ToString()) : (name == "enum" ? AnyEnum : AnyArray, "any" + name);
        var takesSizes = name is "array" or "record" or "bpchar" or "varchar" or "numeric" or "interval" or "time" or "timestamp" or "timestamptz"
            or "bit" or "timetz";
        var sizes = takesSizes ? ",oid,integer" : name == "enum" ? ",oid" : "";
        return new(name,
        [
            new(input, stem + "in", "cstring" + sizes, oid), new(output, stem + "out", title, CString),
            new(receive, stem + "recv", "internal" + sizes, oid), new(send, stem + "send", title, PgType.Bytea.Oid),
        ]);
    }
}
