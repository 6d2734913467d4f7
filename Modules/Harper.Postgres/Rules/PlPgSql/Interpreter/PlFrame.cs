using Harper.Core.Operations;

namespace Harper.Core.Sql.Postgres;

/// <summary>The variables of one call. Values are immutable, so assigning to a field or element copies its container.</summary>
internal sealed class PlFrame(PlRoutine routine, IPlHost host) : IDisposable
{
    private readonly Slot[] _slots = new Slot[routine.Program.Variables.Count];
    private readonly PlBindings _bindings = routine.Rent(host);
    private long _bytes;

    public PlBindings Bindings
    {
        get
        {
            _bindings.Attach(host);
            return _bindings;
        }
    }

    public PlValue this[PlVariable variable] => _slots[variable.Slot].Value;

    /// <summary>Gives a variable its declared type and a null, without checking its constraints.</summary>
    public void Declare(PlVariable variable)
    {
        var type = variable.Type is PlTypeName.OfVariable other ? _slots[other.Variable.Slot].Declared : Bindings.TypeOf(variable);
        _slots[variable.Slot].Declared = type;
        Store(variable, new PlValue(null, type.Type));
    }

    /// <summary>Declares a variable with a value that needs no conversion.</summary>
    public void Define(PlVariable variable, object? value, PgType type)
    {
        _slots[variable.Slot].Declared = new PlType(variable.Type.IsRow == true ? PgType.Record : type);
        Store(variable, new PlValue(value, type));
    }

    /// <summary>The parameters of a statement.</summary>
    public (PgType[] Types, object?[] Values) Read(PlReference[] references)
    {
        if (references is []) return ([], []);
        var (types, values) = (new PgType[references.Length], new object?[references.Length]);
        for (var index = 0; index < references.Length; index++) (values[index], types[index]) = Read(references[index]);
        return (types, values);
    }

    /// <param name="subscripts">The value of each subscript, at its position in the target's path.</param>
    public void Assign(PlTarget target, PlValue value, ReadOnlySpan<PlValue> subscripts = default)
    {
        var variable = target.Variable;
        if (target.Path is not []) value = Replaced(variable, this[variable], target.Path, subscripts, value);
        value = _slots[variable.Slot].Declared.Convert(value, host.Context);
        if (value.Value is null && variable.IsNotNull)
            throw PgError.Of("22004", $"null value cannot be assigned to variable \"{variable.Name}\" declared NOT NULL");
        Store(variable, value);
    }

    /// <summary>Assigns a row to a row variable, or its columns to a list of targets. A missing row has nulls in all columns.</summary>
    public void AssignRow(List<PlTarget> targets, PlValue row)
    {
        if (targets is [{ Path: [] } only] && _slots[only.Variable.Slot].Declared.Type.Form == PgForm.Record)
        {
            Assign(only, row with { Value = row.Value ?? new object?[row.Type.Fields.Length] });
            return;
        }

        for (var index = 0; index < targets.Count; index++) Assign(targets[index], row.Field(index));
    }

    public void Dispose()
    {
        host.Hold(-_bytes);
        routine.Return(_bindings);
    }

    private static OperationError NoField(PlVariable variable, PgType type, PgName field) => type == PgType.Record
        ? PgError.Of("55000", $"record \"{variable.Name}\" is not assigned yet")
        : PgError.Of("42703", $"record \"{variable.Name}\" has no field \"{field}\"");

    private PlValue Read(PlReference reference)
    {
        var value = this[reference.Variable];
        if (reference.Field is not { } field) return value;
        if (PlRows.IndexOf(value.Type, field) is >= 0 and var index) return value.Field(index).Resolved;
        return reference.MayBeColumn ? new PlValue(null, PgType.Void) : throw NoField(reference.Variable, value.Type, field);
    }

    private void Store(PlVariable variable, PlValue value)
    {
        ref var slot = ref _slots[variable.Slot];
        var growth = (value.Value is null or double or bool ? 0 : SqlValue.Size(value.Value)) - slot.Bytes;
        if (growth != 0) host.Hold(growth);
        slot.Value = value;
        slot.Bytes += growth;
        _bytes += growth;
    }

    private PlValue Replaced(PlVariable variable, PlValue whole, ReadOnlySpan<PlSelector> path, ReadOnlySpan<PlValue> subscripts, PlValue value)
    {
        if (path.IsEmpty) return value;
        if (path[0].Subscript is not null) return WithElement(variable, whole, path, subscripts, value);
        var index = PlRows.IndexOf(whole.Type, path[0].Field);
        if (index < 0) throw NoField(variable, whole.Type, path[0].Field);
        var field = Replaced(variable, whole.Field(index), path[1..], subscripts.IsEmpty ? default : subscripts[1..], value);
        var fields = whole.Value is object?[] known ? [.. known] : new object?[whole.Type.Fields.Length];
        fields[index] = PlType.OfField(whole.Type, index).Convert(field, host.Context).Value;
        return whole with { Value = fields };
    }

    private PlValue WithElement(PlVariable variable, PlValue whole, ReadOnlySpan<PlSelector> path, ReadOnlySpan<PlValue> subscripts, PlValue value)
    {
        var (container, count) = (whole with { Type = whole.Type.Base }, 1);
        while (count < path.Length && path[count].Subscript is not null) count++;
        if (container.Type.First != 1) throw PgError.NotServed("assigning to an element of an array whose lower bound is not 1");
        var isJson = container.Type == PgType.Jsonb;
        var element = isJson ? PgType.Jsonb : container.Type.Element ?? throw PgError.Mismatch($"cannot subscript type {whole.Type}");
        var keys = Array.ConvertAll(subscripts[..count].ToArray(), key => isJson ? key.Resolved : new PlType(PgType.Int4).Convert(key, host.Context));
        if (count < path.Length)
            value = Replaced(variable, new PlValue(Apply("[]", [container, .. keys]), element), path[count..], subscripts[count..], value);
        return container with { Value = Apply(SubscriptAssignments.Name, [container, new PlType(element).Convert(value, host.Context), .. keys]) };
    }

    private object? Apply(string name, PlValue[] arguments)
    {
        var overload = PgFunction.Choose(name, Array.ConvertAll(arguments, argument => argument.Type))
            ?? throw PgError.NotServed("assigning to these subscripts", "assign the whole value");
        var (values, run) = (Array.ConvertAll(arguments, argument => argument.Value), Bindings.Run);
        run.BeginRow();
        return overload.Function.TakesNull || Array.IndexOf(values, null) < 0 ? overload.Apply(values, run) : null;
    }

    private record struct Slot(PlType Declared, PlValue Value, long Bytes);
}
