namespace Harper.Core.Wire.Control;

/// <summary>
/// Reads and writes attributes and our table options. The original needs an attribute's <c>name</c>, <c>type</c> and <c>isPrimaryKey</c>. It also keeps members
/// that it does not know, so ours lie together under one name of their own, where they cannot mislead it.
/// </summary>
internal static class TableOptionMembers
{
    public const string Options = "harperNet";

    private const string Born = "born", Began = "began";

    public static AnnouncedAttribute? ReadAttribute(ref ControlReader reader)
    {
        string? name = null, type = null, elements = null, uncheckedType = null;
        var (isPrimaryKey, hasLeft, isUnique, assigned) = (false, false, false, 0);
        bool? indexed = null, nullable = null;
        var born = 0.0;
        for (var count = reader.MapHeader("an attribute"); count > 0; count--)
        {
            var member = reader.MapKey();
            if (reader.TakeAbsent()) continue;
            switch (member)
            {
                case "name" when reader.Next == ControlToken.Text: name = reader.Text(member); break;
                case "type" when reader.Next == ControlToken.Text: type = reader.Text(member); break;
                case "isPrimaryKey" when reader.Next == ControlToken.Boolean: isPrimaryKey = reader.Boolean(member); break;
                case Options when reader.Next == ControlToken.Map:
                    for (var ours = reader.MapHeader(member); ours > 0; ours--)
                    {
                        var option = reader.MapKey();
                        if (reader.TakeAbsent()) continue;
                        switch (option)
                        {
                            case "indexed": indexed = reader.Boolean(option); break;
                            case "nullable": nullable = reader.Boolean(option); break;
                            case "assigned": assigned = (int)reader.Integer(option, 0, byte.MaxValue); break;
                            case "elements": elements = reader.Text(option); break;
                            case Born: born = reader.Time(option); break;
                            case "left": hasLeft = reader.Boolean(option); break;
                            case "unique": isUnique = reader.Boolean(option); break;
                            case "unchecked": uncheckedType = reader.Text(option); break;
                            default: reader.Skip(); break;
                        }
                    }
                    break;
                default: reader.Skip(); break;
            }
        }
        return name is null ? null
            : new AnnouncedAttribute(name, type, isPrimaryKey, indexed, nullable, assigned, elements)
            { Born = born, HasLeft = hasLeft, IsUnique = isUnique, Unchecked = uncheckedType };
    }

    public static AnnouncedOptions ReadOptions(ref ControlReader reader)
    {
        var options = new AnnouncedOptions(Guid.Empty);
        for (var count = reader.MapHeader("the table options"); count > 0; count--)
        {
            var member = reader.MapKey();
            if (reader.TakeAbsent()) continue;
            switch (member)
            {
                case "incarnation": options = options with { Incarnation = PeerNameFrames.Id(ref reader, member) }; break;
                case "sealed": options = options with { Sealed = reader.Boolean(member) }; break;
                case "replicate": options = options with { Replicate = reader.Boolean(member) }; break;
                case "audit": options = options with { Audit = reader.Boolean(member) }; break;
                case "expiration": options = options with { ExpirationSeconds = reader.Time(member) }; break;
                case "eviction": options = options with { EvictionSeconds = reader.Time(member) }; break;
                case "scanInterval": options = options with { ScanIntervalSeconds = reader.Time(member) }; break;
                case "exported": options = options with { Exported = reader.Boolean(member) }; break;
                case Born: options = options with { Born = reader.Time(member) }; break;
                case Began: options = options with { Began = reader.Time(member) }; break;
                case "noTopics": options = options with { HasNoTopics = reader.Boolean(member) }; break;
                case "exportPath": options = options with { ExportPath = reader.Text(member) }; break;
                case "derived": options = options with { Derived = reader.Text(member) }; break;
                case "types": options = options with { NestedTypes = reader.Text(member) }; break;
                case "ruled": options = options with { Ruled = reader.Time(member) }; break;
                case "dropped": options = options with { DroppedUpTo = reader.Time(member) }; break;
                case "nameFreed": options = options with { NameFreedAt = reader.Time(member) }; break;
                case "usedKeys": options = options with { UsedKeys = reader.Text(member) }; break;
                case "agreed": options = options with { AgreedSince = reader.Time(member) }; break;
                case "residency": options = options with { Residency = reader.Text(member) }; break;
                case "routed": options = options with { IsRouted = reader.Boolean(member) }; break;
                case "declared": options = options with { IsDeclared = reader.Boolean(member) }; break;
                case "residencyChanged": options = options with { ResidencyChanged = reader.Time(member) }; break;
                case "lifts": options = options with { ResidencyLifts = reader.Time(member) }; break;
                default: reader.Skip(); break;
            }
        }
        return options;
    }

    public static void Write(ControlWriter to, AnnouncedAttribute attribute)
    {
        var ours = (attribute.Indexed is null ? 0 : 1) + (attribute.Nullable is null ? 0 : 1) + (attribute.Assigned == 0 ? 0 : 1) +
            (attribute.Elements is null ? 0 : 1) + (attribute.Born > 0 ? 1 : 0) + (attribute.HasLeft ? 1 : 0) + (attribute.IsUnique ? 1 : 0) +
            (attribute.Unchecked is null ? 0 : 1);
        to.Map(1 + (attribute.Type is null ? 0 : 1) + (attribute.IsPrimaryKey ? 1 : 0) + (ours == 0 ? 0 : 1));
        to.Member("name", attribute.Name);
        if (attribute.Type is not null) to.Member("type", attribute.Type);
        if (attribute.IsPrimaryKey) to.Member("isPrimaryKey", true);
        if (ours == 0) return;
        to.Text(Options);
        to.Map(ours);
        if (attribute.Indexed is { } indexed) to.Member("indexed", indexed);
        if (attribute.Nullable is { } nullable) to.Member("nullable", nullable);
        if (attribute.Assigned != 0) to.Member("assigned", attribute.Assigned);
        if (attribute.Elements is not null) to.Member("elements", attribute.Elements);
        if (attribute.Born > 0) to.Member(Born, attribute.Born);
        if (attribute.HasLeft) to.Member("left", true);
        if (attribute.IsUnique) to.Member("unique", true);
        if (attribute.Unchecked is not null) to.Member("unchecked", attribute.Unchecked);
    }

    public static void Write(ControlWriter to, AnnouncedOptions options)
    {
        to.Map(4 + (options.Replicate is null ? 0 : 1) + (options.ExpirationSeconds is null ? 0 : 1) +
            (options.EvictionSeconds is null ? 0 : 1) + (options.ScanIntervalSeconds is null ? 0 : 1) + (options.Born > 0 ? 1 : 0) + (options.Began > 0 ? 1 : 0) +
            (options.ExportPath is null ? 0 : 1) + (options.Derived is null ? 0 : 1) + (options.Residency is null ? 0 : 2) + (options.IsRouted ? 1 : 0) +
            (options.NestedTypes is null ? 0 : 1) + (options.Ruled > 0 ? 1 : 0) + (options.AgreedSince > 0 ? 1 : 0) + (options.HasNoTopics ? 1 : 0) +
            (options.ResidencyLifts > 0 ? 1 : 0) + (options.DroppedUpTo > 0 ? 1 : 0) + (options.UsedKeys is null ? 0 : 1) +
            (options.NameFreedAt > 0 ? 1 : 0) +
               (options.IsDeclared ? 1 : 0));
        to.Member("incarnation", options.Incarnation.ToString());
        to.Member("sealed", options.Sealed);
        to.Member("audit", options.Audit);
        to.Member("exported", options.Exported);
        if (options.Replicate is { } replicate) to.Member("replicate", replicate);
        if (options.ExpirationSeconds is { } expiration) to.Member("expiration", expiration);
        if (options.EvictionSeconds is { } eviction) to.Member("eviction", eviction);
        if (options.ScanIntervalSeconds is { } interval) to.Member("scanInterval", interval);
        if (options.Born > 0) to.Member(Born, options.Born);
        if (options.Began > 0) to.Member(Began, options.Began);
        if (options.HasNoTopics) to.Member("noTopics", true);
        if (options.ExportPath is { } path) to.Member("exportPath", path);
        if (options.Derived is { } derived) to.Member("derived", derived);
        if (options.NestedTypes is { } types) to.Member("types", types);
        if (options.Ruled > 0) to.Member("ruled", options.Ruled);
        if (options.NameFreedAt > 0) to.Member("nameFreed", options.NameFreedAt);
        if (options.DroppedUpTo > 0) to.Member("dropped", options.DroppedUpTo);
        if (options.UsedKeys is { } used) to.Member("usedKeys", used);
        if (options.AgreedSince > 0) to.Member("agreed", options.AgreedSince);
        if (options.IsRouted) to.Member("routed", true);
        if (options.IsDeclared) to.Member("declared", true);
        if (options.ResidencyLifts > 0) to.Member("lifts", options.ResidencyLifts);
        if (options.Residency is not { } residency) return;
        to.Member("residency", residency);
        to.Member("residencyChanged", options.ResidencyChanged);
    }
}
